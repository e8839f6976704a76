// SPDX-License-Identifier: Apache-2.0
// The fields of a git source, the dialog that adds or edits one, and what the git server then needs from it.
import { Dialog } from "../actions.jsx";
import { cluster, useCall } from "../cluster.js";
import { Copyable, Field, listOf, More, useFields } from "../form.jsx";
import { plainHost } from "../format.js";
import { Check, Words } from "../widgets.jsx";
import { DomainField, PortField } from "./new_form.jsx";

const AS_CLUSTER = ":cluster"; // as GIT_AS_CLUSTER
const DAY_MS = 86400000;
const TEXTS = ["url", "dir", "username", "previews", "preview_domain"];
const LINES = ["env", "preview_env"];
const LISTS = ["files", "profiles", "preview_files"];
// The unit that each is typed in. Empty stands for the default, which the API writes as 0.
const NUMBERS = { interval_ms: 1000, max_bytes: 1 << 20, preview_limit: 1, preview_ttl_ms: DAY_MS, port: 1 };

const isHttps = (url) => url.startsWith("https:");
const isSsh = (url) => !!url && !/^(?!ssh:)[a-z]+:\/\//i.test(url);

function valuesOf(settings) {
  const values = { ...settings, follow: settings.tag ? "tag" : "branch" };
  for (const key of LINES) values[key] = settings[key]?.join("\n");
  for (const key of LISTS) values[key] = settings[key]?.join(", ");
  for (const [key, unit] of Object.entries(NUMBERS)) values[key] = settings[key] / unit || "";
  return values;
}

/** git.set replaces all settings, so those without a field are carried over from `old`. */
function settingsOf(v, old) {
  const settings = { ...old, branch: "", tag: "", [v.follow]: v[v.follow]?.trim(), prune: !!v.prune, ca: v.ca };
  for (const key of TEXTS) settings[key] = v[key]?.trim() ?? "";
  for (const key of LISTS) settings[key] = v[key] === old[key]?.join(", ") ? old[key] : listOf(v[key]);
  for (const [key, unit] of Object.entries(NUMBERS)) settings[key] = Math.round(v[key] * unit);
  for (const key of LINES)
    if (v[key] !== old[key]?.join("\n")) settings[key] = v[key].split("\n").filter((line) => line.trim());
  const domain = plainHost(v.domain);
  return { ...settings, domain, known_hosts: v.known_hosts, preview_schedules: !!v.preview_schedules };
}

export const DeployKey = ({ text }) => (
  <Copyable label="Deploy key" text={text}>
    Add it to the repository as a read-only deploy key.
  </Copyable>
);

export function WebhookUrl({ path }) {
  const isLocal = /^(localhost|127\.|\[::1\])/.test(location.host);
  return (
    <Copyable label="Webhook URL" text={`${isLocal ? "https://NODE:7480" : location.origin}${path}`}>
      Send push events to it from GitHub, GitLab or Forgejo.{" "}
      {isLocal ? "NODE is any node that runs with --http 0.0.0.0:7480." : "The git server must be able to reach it."}
    </Copyable>
  );
}

/** What a reply of git.add, git.set or git.webhook asks the user to do, or false. */
export const nextSteps = ({ public_key, webhook_secret, webhook_path, warnings }) =>
  !!(public_key || webhook_secret || warnings.length) && (
    <>
      {public_key && <DeployKey text={public_key} />}
      {webhook_secret && (
        <>
          <WebhookUrl path={webhook_path} />
          <Copyable label="Webhook secret" text={webhook_secret}>
            It is shown only now.
          </Copyable>
        </>
      )}
      {warnings.map((text) => (
        <p class="notice warn" key={text}>
          <Words text={text} />
        </p>
      ))}
    </>
  );

const Credentials = ({ url, old, bind }) =>
  isHttps(url) ? (
    <Field
      label="Access token"
      type="password"
      hint={old?.has_token ? "Leave it empty to keep the stored one." : "A public repository needs none."}
      {...bind("token")}
    />
  ) : isSsh(url) && old?.has_key ? (
    <Check {...bind("new_key")}>Replace the deploy key</Check>
  ) : isSsh(url) ? (
    <small>Wherry uses a deploy key, and shows it next.</small>
  ) : (
    url && <small>Use the repository's https or ssh URL.</small>
  );

const Previews = ({ v, bind }) => (
  <More title="Previews">
    <Field
      label="Preview branches"
      placeholder="feature/*"
      hint="Each branch that matches gets an app of its own."
      {...bind("previews")}
    />
    <Field
      label="Preview domain"
      placeholder="preview.example.com"
      required={!!v.previews}
      {...bind("preview_domain")}
    />
    <Field label="Compose files for previews" hint="Leave it empty to use the same files." {...bind("preview_files")} />
    <Field
      label="Preview variables"
      rows="2"
      placeholder="NAME=value"
      hint="They replace all variables of production."
      {...bind("preview_env")}
    />
    <Check {...bind("preview_schedules")}>Run scheduled jobs in previews</Check>
    <Field label="Most previews at once" type="number" min="1" placeholder="5" {...bind("preview_limit")} />
    <Field
      label="Days after the last commit"
      type="number"
      min="0"
      step="any"
      placeholder="7"
      {...bind("preview_ttl_ms")}
    />
  </More>
);

const Options = ({ url, bind }) => (
  <More>
    <Field label="Compose files" placeholder="compose.yaml" {...bind("files")} />
    <Field label="Profiles" {...bind("profiles")} />
    <Field label="Variables" rows="2" placeholder="NAME=value" hint="Viewers can read them." {...bind("env")} />
    <Check {...bind("prune")}>Remove services that are no longer in the file</Check>
    <Field label="Seconds between polls" type="number" min="1" step="any" placeholder="60" {...bind("interval_ms")} />
    <Field label="Size limit (MiB)" type="number" min="1" step="any" placeholder="256" {...bind("max_bytes")} />
    {isHttps(url) && (
      <>
        <Field label="User name for the token" {...bind("username")} />
        <Field label="CA certificate (PEM)" rows="2" {...bind("ca")} />
      </>
    )}
    {isSsh(url) && (
      <Field
        label="Known hosts"
        rows="2"
        hint="If it is empty, the server's first key is trusted."
        {...bind("known_hosts")}
      />
    )}
  </More>
);

function Owner({ current, ...props }) {
  const tokens = useCall("token.list").data?.tokens ?? [];
  const lasting = tokens.filter((t) => t.name && !t.expires_ms && ["admin", "deployer"].includes(t.role));
  const names = new Set([current, ...lasting.map((t) => t.name)].filter(Boolean));
  return (
    <Field
      label="Deploy with the rights of"
      hint="Whoever can push to the repository gets these rights."
      options={[[AS_CLUSTER, "An admin"], ...[...names].map((name) => [name, `Token ${name}`])]}
      {...props}
    />
  );
}

const Place = ({ v, bind }) => (
  <>
    <div class="pair">
      <Field
        label="Deploy"
        options={[
          ["branch", "A branch"],
          ["tag", "The newest tag"],
        ]}
        {...bind("follow")}
      />
      {v.follow === "tag" ? (
        <Field label="Tag pattern" required placeholder="v*" {...bind("tag")} />
      ) : (
        <Field label="Branch" placeholder="the default one" {...bind("branch")} />
      )}
    </div>
    <Field label="Directory (optional)" hint="Where the Compose file or the Dockerfile is." {...bind("dir")} />
  </>
);

const Site = ({ bind }) => (
  <>
    <DomainField without="It is for a repository with only a Dockerfile: a Compose file names its own." {...bind("domain")} />
    <PortField hint="Leave it empty to use the Dockerfile's EXPOSE." {...bind("port")} />
  </>
);

/** The values of a form for the source `old`, or for a new one; the `request` that they make; and the form's `parts`. */
export function useGitFields(old, name = old?.name ?? "") {
  const before = old?.settings ?? {};
  const isAdmin = cluster.session.role === "admin";
  const [v, bind] = useFields({
    ...valuesOf(before),
    name,
    // The token of a login link expires soon, and an admin's edit must not widen a source's rights.
    run_as: isAdmin ? old?.owner || AS_CLUSTER : "",
  });
  const settings = settingsOf(v, before);
  const { url } = settings;
  const request = {
    name: v.name.trim(),
    settings,
    token: isHttps(url) ? v.token?.trim() : "",
    new_key: isSsh(url) && !!v.new_key,
    adopt: !!v.adopt,
    run_as: v.run_as,
  };
  const parts = {
    repository: (
      <>
        <Field label="Repository URL" required placeholder="https://git.example.com/shop.git" {...bind("url")} />
        <Credentials {...{ url, old, bind }} />
      </>
    ),
    place: <Place {...{ v, bind }} />,
    site: <Site bind={bind} />,
    options: <Options {...{ url, bind }} />,
    owner: isAdmin ? (
      <Owner current={old?.owner} {...bind("run_as")} />
    ) : (
      <small>It deploys with the rights of your token, and stops when that expires or is revoked.</small>
    ),
  };
  return { v, bind, request, parts };
}

/** Edits the source `old`, or adds one. */
export function GitForm({ old, ...props }) {
  const { v, bind, request, parts } = useGitFields(old);
  const { name } = request;
  return (
    <Dialog {...props} form label={old ? "Save" : "Add"} request={request} result={nextSteps}>
      {!old && <Field label="App name" required {...bind("name")} />}
      {parts.repository}
      {parts.place}
      {!old?.stack.deployed && cluster.services.some((s) => s.stack === name) && (
        <Check {...bind("adopt")}>Take over the existing app {name}</Check>
      )}
      <More title="Domain and port">{parts.site}</More>
      <Previews {...{ v, bind }} />
      {parts.options}
      {parts.owner}
      {old && <small>Saving deploys the newest commit again.</small>}
    </Dialog>
  );
}
