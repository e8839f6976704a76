// SPDX-License-Identifier: Apache-2.0
// The list of apps, and which page a name leads to.
import { useState } from "preact/hooks";
import { cluster, may, within } from "../cluster.js";
import { byName, matches, rank, serviceState } from "../format.js";
import { Card, Commit, Empty, Filter, Head, Name, Words } from "../widgets.jsx";
import { App } from "./app.jsx";
import { ServiceTable, useRoutes } from "./service_table.jsx";
import { OneTask } from "./tasks.jsx";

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

export const NewAppLink = () =>
  may("compose.start") && (
    <a class="button primary" href="#/new">
      New app
    </a>
  );
export const FirstStack = () => (
  <Card>
    <Empty>
      No apps yet. {may("compose.start") && <a href="#/new">Create your first app.</a>}
    </Empty>
  </Card>
);

function AllStacks({ routes }) {
  const [filter, setFilter] = useState("");
  const [most, setMost] = useState(30);
  const stacks = stacksOf(cluster.services.filter((s) => matches(filter, s.name, s.image, serviceState(s))));
  return (
    <>
      <Head title="Apps">
        <NewAppLink />
      </Head>
      {cluster.services.length ? (
        <div class="tools">
          <Filter label="Filter by name, image or state" value={filter} set={setFilter} />
        </div>
      ) : (
        <FirstStack />
      )}
      {filter && !stacks.length && <Empty>No services match “{filter}”.</Empty>}
      {stacks.slice(0, most).map(({ name, services }) => (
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
      {stacks.length > most && (
        <Empty>
          <button onClick={() => setMost(most + 100)}>Show more ({stacks.length - most} left)</button>
        </Empty>
      )}
    </>
  );
}

export function Stacks({ name, tab, health }) {
  const routes = useRoutes();
  if (!name) return <AllStacks routes={routes} />;
  const [stack] = stacksOf(cluster.services.filter((s) => within(s.name, name)));
  if (stack) return <App {...{ name, tab, routes, stack, health }} />;
  const service = cluster.services.find((s) => within(name, s.name));
  if (service) return <OneTask {...{ name, tab, service }} />;
  return (
    <>
      <Head title={name} above={<a href="#/stacks">Apps</a>} />
      <Empty>No such app or service.</Empty>
    </>
  );
}
