// SPDX-License-Identifier: Apache-2.0
// Is all well? If not, what is there to do?
import { cluster } from "../cluster.js";
import { count, tone } from "../format.js";
import { Card, Head, Icon, Loaded, State } from "../widgets.jsx";
import { BackupTargets } from "./backup_ages.jsx";
import { Findings } from "./findings.jsx";
import { Newer } from "./newer.jsx";
import { NodeTable } from "./nodes.jsx";
import { Ready } from "./service_table.jsx";
import { FirstStack, NewAppLink, stacksOf } from "./stacks.jsx";

function Verdict({ health, findings, services_well, services_wanted }) {
  const { nodes, nodes_up, tasks_running, losable, leader } = cluster.status;
  const n = findings.filter((f) => f.level !== "note").length;
  return (
    <Card>
      <div class="verdict">
        <span class={tone(health)}>
          <Icon name={tone(health)} />
        </span>
        <div>
          <h2 aria-live="polite">
            {health === "well" ? "All is well" : `${count(n, "issue")} ${n === 1 ? "needs" : "need"} attention`}
          </h2>
          {leader && (
            <small>
              {losable > 0
                ? `The cluster can lose ${count(losable, "voter")} without losing quorum.`
                : "The cluster loses quorum if one voter fails."}
            </small>
          )}
        </div>
        <div class="numbers">
          <a href="#/nodes">
            <b>
              {nodes_up}/{nodes}
            </b>{" "}
            nodes up
          </a>
          <a href="#/stacks">
            <b>
              {services_well}/{services_wanted}
            </b>{" "}
            services healthy
          </a>
          <a href="#/tasks">
            <b>{tasks_running}</b> {tasks_running === 1 ? "task" : "tasks"} running
          </a>
        </div>
      </div>
      <Findings findings={findings} />
    </Card>
  );
}

export function Overview({ health }) {
  const stacks = stacksOf(cluster.services);
  return (
    <>
      <Head title="Overview">
        <NewAppLink />
      </Head>
      <Loaded from={health}>{(data) => <Verdict {...data} />}</Loaded>
      {!stacks.length && <FirstStack />}
      <div class="tiles">
        {stacks.slice(0, 12).map(({ name, state, services }) => (
          <a class="card tile" key={name} href={`#/stacks/${name}`}>
            <div>
              <h2>{name}</h2>
              <State is={state} />
            </div>
            <small>{services.map((s) => s.name.slice(name.length + 1)).join(", ")}</small>
            <Ready services={services} />
            <Newer plain services={services} />
          </a>
        ))}
      </div>
      {stacks.length > 12 && <a href="#/stacks">All {stacks.length} apps</a>}
      <BackupTargets backups={health.data?.backups} />
      <Card title="Nodes">
        <NodeTable />
      </Card>
    </>
  );
}
