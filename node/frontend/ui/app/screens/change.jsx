// SPDX-License-Identifier: Apache-2.0
// The tabs in which an app's variables, domains, images and replicas are fields.
import { useState } from "preact/hooks";
import { Action, isJob } from "../actions.jsx";
import { cluster, may } from "../cluster.js";
import { Field, useFields } from "../form.jsx";
import { plainHost } from "../format.js";
import { Address, Card, Check, Commit, Outside, Words } from "../widgets.jsx";
import { ChangeForm, Value } from "./change_form.jsx";
import { Notices } from "./new_form.jsx";

const AS_CLUSTER = ":cluster"; // as GIT_AS_CLUSTER

const valuesOf = (service, key) => service.settings.filter((s) => s.key === key);
const split = (pair) => [pair.split("=", 1)[0], pair.replace(/^[^=]*=?/, "")];

/** The node recognizes passwords in settings. A value that it masks there, or that is in none, may be one. */
function mayBeSecret(services, value) {
  const having = services.flatMap((s) => s.settings).filter((s) => s.value.includes(value));
  return !!value && (!having.length || having.some((s) => s.masked && !s.masked.includes(value)));
}

/** For a repository without a Compose file, cli/git/dockerfile_project.c makes one service with this label. */
const isFromDockerfile = (services) =>
  services.some((s) => valuesOf(s, "labels").some(({ value }) => value.startsWith("wherry.from-dockerfile")));

function SaveSource({ source, settings, children, ...props }) {
  // The token of a login link expires soon, and an admin's edit must not widen a source's rights.
  const run_as = cluster.session.role === "admin" ? source.owner || AS_CLUSTER : "";
  const request = { name: source.name, settings: { ...source.settings, ...settings }, run_as };
  return (
    <Action primary form verb="git.set" label="Save" request={request} {...props}>
      <p>
        {children}
        {!run_as && " From now on, the source deploys with the rights of your token, and stops when that expires."}
      </p>
      {source.stack.rolled_back && (
        <p class="notice warn">
          This undoes the rollback of {source.name}: commit <Commit id={source.stack.commit} /> runs again. If that
          commit is broken, push a fix first.
        </p>
      )}
    </Action>
  );
}

function InRepository({ git: { source }, children }) {
  const { dir, files, url } = source.settings;
  const place = [dir, files[0]].filter(Boolean).join("/");
  return (
    <p class="notice busy">
      This app is deployed from <a href={`#/git/${source.name}`}>git</a>. {children} in the Compose file of{" "}
      <code>{url}</code>
      {place && ` (${place})`}, and push.
    </p>
  );
}

const NewVariable = ({ bind }) => (
  <>
    <Field label="Name" required pattern="[^\s=$]+" {...bind("name")} />
    <Field label="Value" {...bind("value")} />
  </>
);

/** The variables that a git source gives to the Compose files of its repository. */
function GitVariables({ git: { source, row }, services }) {
  const list = row === source.stack ? "env" : "preview_env";
  const stored = source.settings[list];
  const [typed, setTyped] = useState(null);
  const [isShown, setShown] = useState(false);
  const items =
    typed ?? stored.map(split).map(([name, value]) => ({ name, value, isSecret: mayBeSecret(services, value) }));
  const setItem = (item, fields) =>
    setTyped(items.flatMap((i) => (i !== item ? [i] : fields ? [{ ...i, ...fields }] : [])));
  const lines = items.filter((i) => i.name).map(({ name, value }) => `${name}=${value}`);
  const isEditable = may("git.set");
  return (
    <Card
      title={list === "env" ? "Variables of the git source" : "Variables of all previews"}
      beside={
        items.some((i) => i.isSecret) && (
          <Check value={isShown} set={setShown}>
            Show values
          </Check>
        )
      }
    >
      <div class="pad" role="group" aria-label="Variables of the git source">
        <small>
          {isFromDockerfile(services)
            ? "The app gets them as environment variables."
            : "The Compose file uses them as ${NAME}."}{" "}
          They are stored unencrypted, and viewers can read them.
        </small>
        {items.map((item, i) => (
          <div key={i} class="setting">
            {item.isNew ? (
              <div class="pair">
                <NewVariable bind={(key) => ({ value: item[key], set: (value) => setItem(item, { [key]: value }) })} />
              </div>
            ) : (
              <Value
                label={item.name}
                value={item.value}
                isHidden={item.isSecret && !isShown}
                readOnly={!isEditable}
                set={(value) => setItem(item, { value })}
              />
            )}
            {isEditable && (
              <button aria-label={`Remove ${item.name || "the new variable"}`} onClick={() => setItem(item, null)}>
                Remove
              </button>
            )}
          </div>
        ))}
        {isEditable && (
          <div class="tools">
            <button onClick={() => setTyped([...items, { name: "", value: "", isNew: true }])}>Add a variable</button>
            <SaveSource
              source={source}
              settings={{ [list]: lines }}
              subject={`the variables of ${source.name}`}
              disabled={JSON.stringify(lines) === JSON.stringify(stored)}
              after={() => setTyped(null)}
            >
              Deploys the newest commit again with these variables.
            </SaveSource>
          </div>
        )}
      </div>
    </Card>
  );
}

function variableGroups(services, project) {
  const inputs = (project?.inputs() ?? []).map(([name, value]) => ({
    field: { kind: "input", name },
    label: `\${${name}}`,
    value,
    isSecret: mayBeSecret(services, value),
  }));
  const rowsOf = (service) =>
    valuesOf(service, "environment").map((setting) => {
      const [name, value] = split(setting.value);
      const field = { kind: "variable", service: service.short, name };
      return {
        field,
        label: name,
        subject: `${name} from ${service.short}`,
        value,
        isSecret: !!setting.masked,
        isRemovable: true,
      };
    });
  return [
    ...services.map((s) => ({ title: s.short, service: s.short, rows: rowsOf(s) })),
    { title: "Other variables of the Compose file", rows: inputs },
  ];
}

const ADD_VARIABLE = {
  noun: "variable",
  Fields: NewVariable,
  edit: ({ service, name, value = "" }) => ({ field: { kind: "variable", service, name }, value }),
};

export const AppVariables = (props) => (
  <ChangeForm
    {...props}
    kind="variables"
    groupsOf={(services, project) =>
      props.git.source && isFromDockerfile(services) ? [] : variableGroups(services, project)
    }
    adding={ADD_VARIABLE}
    inGit={(services) => (
      <>
        {!isFromDockerfile(services) && (
          <InRepository git={props.git}>To change what a service gets, edit its environment</InRepository>
        )}
        <GitVariables git={props.git} services={services} />
      </>
    )}
  />
);

// A new domain for the port of the first one is another name for that, so it must not get around its password.
const modelOf = ({ first }, port) => (first && +port === first.port ? first.host : undefined);

const ADD_DOMAIN = {
  noun: "domain",
  Fields: ({ bind, group }) => (
    <>
      <Field
        label="New domain"
        required
        inputmode="url"
        placeholder="shop.example.com"
        hint={modelOf(group, bind("port").value) && `It gets the paths and rules of ${group.first.host}.`}
        {...bind("host")}
      />
      <Field label="Container port" required type="number" min="1" max="65535" {...bind("port")} />
    </>
  ),
  edit: ({ service, host = "", port }, group) => ({
    field: { kind: "domain", service, name: "", port, like: modelOf(group, port) },
    value: host,
  }),
};

function domainGroup(service, routes, project) {
  const own = routes.filter((route) => route.service === service.name);
  const first = own.find((route) => !route.redirect);
  const [listed] = [...valuesOf(service, "expose"), ...valuesOf(service, "ports")];
  const domainRow = (route, i) => ({
    field: { kind: "domain", service: service.short, name: route.host },
    label: `Domain ${i + 1}`,
    subject: route.host,
    value: route.host,
    isRemovable: true,
    props: { required: true, inputmode: "url" },
    note: (
      <>
        <Outside url={route.url}>
          <Address text={route.url} />
        </Outside>{" "}
        leads to {route.redirect || `port ${route.port}`}.{" "}
        {route.problem && (
          <span class="warn">
            <Words text={route.problem} />.
          </span>
        )}
      </>
    ),
  });
  const portRow = (route, i) => ({
    field: { kind: "port", service: service.short, name: route.host },
    label: `Container port of domain ${i + 1}`,
    value: `${route.port}`,
    props: { type: "number", min: 1, max: 65535, required: true },
  });
  const rows = [...Map.groupBy(own, (route) => route.host).values()].flatMap((all, i) => {
    const hasOnePort = all.every((route) => !route.redirect && route.port === all[0].port);
    return [domainRow(all[0], i), ...(project && hasOnePort ? [portRow(all[0], i)] : [])];
  });
  const port = first?.port ?? listed?.value.match(/(\d+)(\/tcp)?(,|$)/)?.[1];
  return { title: service.short, service: service.short, rows, first, defaults: { port } };
}

/** Without a Compose file, the domain and the port are settings of the git source. */
function GitDomain({ source, row }) {
  const { domain, port } = source.settings;
  const [v, bind] = useFields({ domain, port: port || "" });
  const settings = { domain: plainHost(v.domain), port: +v.port };
  const isMoved = !!domain && settings.domain !== domain;
  if (row !== source.stack)
    return (
      <p class="notice busy">
        A preview is served under the preview domain of its <a href={`#/git/${source.name}`}>git source</a>.
      </p>
    );
  return (
    may("git.set") && (
      <Card title="Domain and port of the git source">
        <div class="pad">
          <div class="pair">
            <Field label="Domain" inputmode="url" placeholder="app.example.com" {...bind("domain")} />
            <Field label="Container port" type="number" min="1" max="65535" placeholder="EXPOSE" {...bind("port")} />
          </div>
          <small>Without a port, Wherry uses the Dockerfile’s EXPOSE.</small>
          <Notices of={source.stack.warnings} />
          <div class="tools">
            <SaveSource
              {...{ source, settings }}
              subject={`the domain of ${source.name}`}
              disabled={settings.domain === domain && settings.port === port}
            >
              Deploys the newest commit again {settings.domain ? `at ${settings.domain}` : "without a domain"}.
              {isMoved && ` The app no longer answers at ${domain}.`}
            </SaveSource>
          </div>
        </div>
      </Card>
    )
  );
}

export const AppDomains = ({ routes, ...props }) => (
  <ChangeForm
    {...props}
    kind="domains"
    groupsOf={(services, project) =>
      services.filter((s) => !isJob(s) && !s.migration).map((s) => domainGroup(s, routes, project))
    }
    adding={ADD_DOMAIN}
    clean={plainHost}
    inGit={(services) =>
      isFromDockerfile(services) ? (
        <GitDomain key={`${props.git.source.settings.domain} ${props.git.source.settings.port}`} {...props.git} />
      ) : (
        <InRepository git={props.git}>To change a domain, edit the service’s x-wherry.ingress</InRepository>
      )
    }
  />
);

function settingsGroup(service) {
  const { short, image, replicas, mode } = service;
  const isAutoscaled = valuesOf(service, "x-wherry.autoscale.max").length > 0;
  const rows = [
    { field: { kind: "image", service: short }, label: "Image", value: image, props: { required: true } },
    mode === "replicated" && {
      field: { kind: "replicas", service: short },
      label: "Replicas",
      value: `${replicas}`,
      props: { type: "number", min: 0, required: true },
      ...(isAutoscaled && { locked: true, note: "Autoscaling sets this number." }),
    },
  ];
  return { title: short, service: short, rows: rows.filter(Boolean) };
}

export const AppSettings = (props) => (
  <ChangeForm
    {...props}
    kind="settings"
    groupsOf={(services) => services.map(settingsGroup)}
    inGit={(services) =>
      isFromDockerfile(services) ? (
        <p class="notice busy">
          This app is built from the Dockerfile in <a href={`#/git/${props.git.source.name}`}>git</a>. To change its
          image, push a commit. For replicas or volumes, add a compose.yaml to the repository.
        </p>
      ) : (
        <InRepository git={props.git}>To change an image or the replicas, edit image or deploy.replicas</InRepository>
      )
    }
  />
);
