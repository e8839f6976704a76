// SPDX-License-Identifier: Apache-2.0
// All stacks, one stack, and one service.
import { useState } from "preact/hooks";
import { isJob, ServiceActions } from "../actions.jsx";
import { cluster, may, useLoad, within } from "../cluster.js";
import { call } from "../api.js";
import { byName, count, matches, rank, serviceState, sum, tone } from "../format.js";
import {
  Address,
  Ago,
  Bar,
  Card,
  Commit,
  Empty,
  Facts,
  Filter,
  Head,
  Name,
  Outside,
  State,
  Table,
  Tabs,
  Words,
} from "../widgets.jsx";
import { Deploys } from "./deploys.jsx";
import { Egress } from "./egress.jsx";
import { Events } from "./events.jsx";
import { GitOrigin, useGitSource } from "./git_origin.jsx";
import { Graphs } from "./graphs.jsx";
import { Logs } from "./logs.jsx";
import { Newer } from "./newer.jsx";
import { Quotas } from "./quotas.jsx";
import { Autoscaling, History, Runs, Settings, Why } from "./service.jsx";
import { OneTask, Tasks } from "./tasks.jsx";

/** Stacks have the state of their worst service, and the worst come first. */
export function stacksOf(services) {
  const stacks = new Map();
  const worst = (a, b) => rank(serviceState(a)) - rank(serviceState(b)) || byName(a.name, b.name);
  for (const s of [...services].sort(worst)) {
    if (!stacks.has(s.stack)) stacks.set(s.stack, { name: s.stack, state: serviceState(s), services: [] });
    stacks.get(s.stack).services.push(s);
  }
  return [...stacks.values()];
}

/** A stack with a git `source` is updated there. */
export const DeployLink = ({ stack, source }) =>
  may("compose.start") && (
    <a class="button primary" href={source ? `#/git/${source.name}` : stack ? `#/deploy/${stack}` : "#/deploy"}>
      {stack ? "Update" : "Deploy a stack"}
    </a>
  );
export const FirstStack = () => (
  <Card>
    <Empty>
      No stacks yet. {may("compose.start") && <a href="#/deploy">Paste a Compose file to deploy your first stack.</a>}
    </Empty>
  </Card>
);

export function Ready({ services }) {
  const lasting = services.filter((s) => !isJob(s) && !s.stopped);
  const ready = sum(lasting, (s) => s.healthy),
    wanted = sum(lasting, (s) => s.replicas);
  if (!lasting.length) return <small>{services.every(isJob) ? "job" : "–"}</small>;
  return (
    <div class="gauge">
      {ready}/{wanted} <span class="wide">ready</span>
      <Bar part={ready} whole={wanted} kind={ready < wanted ? "warn" : "good"} />
    </div>
  );
}

const useRoutes = () =>
  useLoad(async () => (may("ingress.list") ? (await call("ingress.list")).routes : []), "routes").data ?? [];

function addresses(service, routes) {
  const host = cluster.nodes.find((n) => n.name === cluster.session.node)?.address.replace(/:\d+$/, "");
  const links = [
    ...routes
      .filter((r) => r.service === service.name && !r.redirect)
      .map((r) => (
        <Outside url={r.url}>
          <Address text={r.url.replace(/^\w+:\/\/|\/$/g, "")} />
        </Outside>
      )),
    ...service.ports.slice(0, 6).map((port) => {
      const [, published, target] = port.match(/^(\d+)->(\d+)\/tcp$/) ?? [];
      return (
        <Outside url={published && `${target.endsWith("443") ? "https" : "http"}://${host}:${published}/`}>
          {port.replace("->", " → ").replace("/tcp", "")}
        </Outside>
      );
    }),
  ];
  return (
    links.length > 0 && (
      <div class="links">
        {links}
        {service.ports.length > 6 && "…"}
      </div>
    )
  );
}

const ServiceTable = ({ services, routes }) => (
  <Table
    kind="services"
    rows={services}
    columns={[
      [
        "Service",
        (s) => (
          <>
            <Name of={s.name}>{s.name.slice(s.stack.length + 1)}</Name> <Newer services={[s]} />
            <small>{s.problem || s.message}</small>
            <div class="narrow">{addresses(s, routes)}</div>
          </>
        ),
      ],
      ["State", (s) => <State is={serviceState(s)} />],
      ["Tasks", (s) => <Ready services={[s]} />],
      ["Image", (s) => <Address text={s.image} />, "wide"],
      ["Endpoints", (s) => addresses(s, routes), "wide"],
    ]}
  />
);

function AllStacks({ routes }) {
  const [filter, setFilter] = useState("");
  const stacks = stacksOf(cluster.services.filter((s) => matches(filter, s.name, s.image, serviceState(s))));
  return (
    <>
      <Head title="Stacks">
        <DeployLink />
      </Head>
      {cluster.services.length ? (
        <div class="tools">
          <Filter label="Filter by name, image or state" value={filter} set={setFilter} />
        </div>
      ) : (
        <FirstStack />
      )}
      {filter && !stacks.length && <Empty>No services match “{filter}”.</Empty>}
      {stacks.map(({ name, services }) => (
        <Card
          key={name}
          title={<Name of={name} />}
          beside={
            <span class="tools">
              {services[0].git_commit && <Commit id={services[0].git_commit} />}
              <a href={`#/stacks/${name}/logs`} aria-label={`Logs of ${name}`}>
                Logs
              </a>
            </span>
          }
        >
          {services[0].git_error && (
            <div class="pad">
              <p class="notice bad">
                Git: <Words text={services[0].git_error} />
              </p>
            </div>
          )}
          <ServiceTable services={services} routes={routes} />
        </Card>
      ))}
    </>
  );
}

/** A stack or a service. */
function Detail({ name, tab, routes, stack: { services, state } }) {
  const one = services.find((s) => s.name === name);
  const git = useGitSource(services[0].stack);
  return (
    <>
      <Head
        title={name}
        state={state}
        above={
          <>
            <a href="#/stacks">Stacks</a>
            {one && <a href={`#/stacks/${one.stack}`}>{one.stack}</a>}
          </>
        }
      >
        {!one && git && <DeployLink stack={name} source={git.source} />}
        <ServiceActions name={name} services={services} />
      </Head>
      {services
        .filter((s) => ["updating", "rolling back"].includes(s.state))
        .map((s) => (
          <p class="notice busy" key={s.name}>
            {s.name} is {s.state}: {s.updated} of {count(s.replicas, "task")} updated. You can close this page.
          </p>
        ))}
      {one?.rollout_message && (
        <p class="notice warn">
          Rollout {one.rollout}: {one.rollout_message}
        </p>
      )}
      {!tab && (["bad", "warn"].includes(tone(state)) || (state === "starting" && services.some((s) => s.message))) && (
        <Why name={name} />
      )}
      {!one && git?.source && <GitOrigin {...git} />}
      {!one && git && <Quotas stack={git.source?.name ?? name} />}
      {one && (
        <Facts
          kind={tab && "wide"}
          of={{
            Tasks: <Ready services={services} />,
            Image: (
              <>
                {one.image} <Newer services={services} />
              </>
            ),
            Endpoints: addresses(one, routes),
            Revision: `${one.revision}, ${one.cause}`,
            Commit: one.git_commit && <Commit id={one.git_commit} />,
            Updated: <Ago ms={one.updated_ms} />,
          }}
        />
      )}
      {!tab && one?.spec?.autoscale?.max > 0 && !one.stopped && <Autoscaling service={one} />}
      <Tabs
        base={`#/stacks/${name}`}
        chosen={tab}
        tabs={{
          Services: !one && (
            <Card>
              <ServiceTable services={services} routes={routes} />
            </Card>
          ),
          Tasks: <Tasks name={name} />,
          Runs: one && isJob(one) && <Runs name={name} />,
          Logs: <Logs name={name} />,
          Graphs: <Graphs name={name} />,
          History: one ? <History name={name} /> : <Deploys name={name} />,
          Settings: one && (
            <>
              <Egress name={name} />
              <Settings name={name} />
            </>
          ),
          Events: <Events name={name} />,
        }}
      />
    </>
  );
}

export function Stacks({ name, tab }) {
  const routes = useRoutes();
  if (!name) return <AllStacks routes={routes} />;
  const [stack] = stacksOf(cluster.services.filter((s) => within(s.name, name)));
  if (stack) return <Detail {...{ name, tab, routes, stack }} />;
  const service = cluster.services.find((s) => within(name, s.name));
  if (service) return <OneTask {...{ name, tab, service }} />;
  return (
    <>
      <Head title={name} above={<a href="#/stacks">Stacks</a>} />
      <Empty>No such stack or service.</Empty>
    </>
  );
}
