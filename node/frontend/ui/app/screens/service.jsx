// SPDX-License-Identifier: Apache-2.0
// What a service's screen shows besides tasks, logs and graphs.
import { useState } from "preact/hooks";
import { Rollback } from "../actions.jsx";
import { call, fromHex } from "../api.js";
import { cluster, may, useCall, useLoad } from "../cluster.js";
import { count, moment, serviceState, span, tone } from "../format.js";
import { LogReader } from "../logtext.js";
import { Address, Ago, Author, Card, Check, Diff, Loaded, Name, State, Table, Words } from "../widgets.jsx";
import { Advice } from "./findings.jsx";

/** The end of the log of a task that has failed. */
async function lastWords(name) {
  const { tasks } = await call("task.list", { name });
  const task = tasks.find(
    (t) => !t.away && ((t.exit_code && t.state !== "running") || t.health === "unhealthy" || t.failing),
  );
  if (!task) return null;
  const { lines } = await call("logs.read", { task_id: task.id, has_tail: true, tail: 5 });
  return {
    name: task.name,
    text: new LogReader()
      .take(fromHex(lines))
      .map((line) => line.text)
      .join("\n"),
  };
}

// What service.why says of one node's fitness, or of a task on a lost node, follows from the service's own problem.
const isDetail = (item) => ["no", "waits"].includes(item.state) || (!!item.node && item.reason === "node_down");

const isProblem = (item) =>
  item.reason !== "autoscaled" && !["sleeping", "waking", "awake", "rollout"].includes(item.state);

function stateOf({ object, node, state, reason }) {
  if (state === "no") return "unsuitable";
  if (node && reason === "node_down") return "unreachable";
  const service = cluster.services.find((s) => s.name === object && s.condition === state);
  return service ? serviceState(service) : state;
}

const Causes = ({ items }) => (
  <Table
    kind="findings"
    rows={items}
    id={(_, i) => i}
    columns={[
      ["State", (item) => <State is={stateOf(item)} />, "tight"],
      [
        "Cause",
        (item) => (
          <>
            <Name of={item.object} />
            {item.node && ` on ${item.node}`}: <Words text={item.cause} />
            <Advice {...item} />
          </>
        ),
      ],
    ]}
  />
);

export function Why({ name }) {
  const items = useCall("service.why", { name }).data?.items.filter(isProblem) ?? [];
  const last = useLoad(() => lastWords(name), name).data;
  const main = items.filter((item) => !isDetail(item));
  const shown = main.length ? main.slice(0, 5) : items.slice(0, 1);
  const rest = items.filter((item) => !shown.includes(item));
  return (
    items.length > 0 && (
      <Card title={shown.every((item) => tone(stateOf(item)) === "busy") ? "In progress" : "Problems"}>
        <Causes items={shown} />
        {rest.length > 0 && (
          <details>
            <summary>Details ({rest.length})</summary>
            <Causes items={rest} />
          </details>
        )}
        {last?.text && (
          <div class="pad">
            <small>Recent logs from {last.name}</small>
            <pre>{last.text}</pre>
          </div>
        )}
      </Card>
    )
  );
}

const LOAD_EVERY_MS = 5000;

/** The range, the last decision and the current load of an autoscaled service. */
export function Autoscaling({ service: { name, spec, autoscale: last } }) {
  const load = useLoad(() => call("service.load", { name }), name, LOAD_EVERY_MS);
  return (
    <Card
      title="Autoscaling"
      beside={
        <small>
          {spec.autoscale.min} to {count(spec.autoscale.max, "task")}
        </small>
      }
    >
      <div class="pad">
        <p>Now: {(!load.error && load.data?.items[0]?.cause) || "the load has not been measured yet"}.</p>
        {last.scaled_ms > 0 && (
          <small>
            Scaled from {last.from} to {count(last.to, "task")} <Ago ms={last.scaled_ms} />: {last.cause}.
          </small>
        )}
      </div>
    </Card>
  );
}

/** Returns a function that hides the passwords of a setting, and the checkbox that turns it off. */
function useMask() {
  const [shown, setShown] = useState(false);
  return [
    (setting) => (setting.masked && !shown ? { ...setting, value: setting.masked } : setting),
    <Check value={shown} set={setShown}>
      Show passwords
    </Check>,
  ];
}

/** The settings that only one of two revisions has, each with its `sign`. */
function diffOf(before, after) {
  const only = ({ settings }, other, sign) =>
    settings
      .filter(({ key, value }) => !other.settings.some((s) => s.key === key && s.value === value))
      .map((setting) => ({ ...setting, sign }));
  return [...only(before, after, "-"), ...only(after, before, "+")];
}

export function History({ name }) {
  const [mask, toggle] = useMask();
  const show = (r, i, all) => (
    <Card
      key={r.revision}
      title={`Revision ${r.revision}`}
      beside={
        r.current ? (
          <span class="mark">current</span>
        ) : (
          <Rollback name={name} to={r.revision} subject={`${name} to revision ${r.revision}`} />
        )
      }
    >
      <div class="pad">
        <small>
          {r.cause} <Author {...r} /> · <Ago ms={r.made_ms} /> · {r.image}
        </small>
        {r.changes && <small>Changed: {r.changes}</small>}
        {i > 0 && <Diff lines={diffOf(all[i - 1], r).map(mask)} />}
      </div>
    </Card>
  );
  return (
    <Loaded from={useCall("service.history", { name })}>
      {({ revisions }) => (
        <>
          {revisions.length > 1 && <div class="tools">{toggle}</div>}
          {revisions.map(show).reverse()}
        </>
      )}
    </Loaded>
  );
}

export function Settings({ name }) {
  const [mask, toggle] = useMask();
  return (
    <Card
      title="Settings"
      beside={
        <div class="tools">
          {toggle}
          {may("compose.start") && <a href={`#/stacks/${name.split(".")[0]}/settings`}>Change</a>}
        </div>
      }
    >
      <Loaded from={useCall("service.history", { name })}>
        {({ revisions }) => (
          <Table
            kind="stacked"
            rows={revisions.at(-1).settings}
            id={(_, i) => i}
            columns={[
              ["Setting", (line) => <Address text={line.key} />, "quarter"],
              ["Value", (line) => <samp>{mask(line).value}</samp>],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function Runs({ name }) {
  return (
    <Loaded from={useCall("job.list", { name })}>
      {({ jobs: [job] }) => (
        <Card
          title="Runs"
          beside={
            job.next_ms > 0 && (
              <small>
                {job.schedule} · next {moment(job.next_ms)}
              </small>
            )
          }
        >
          <Table
            rows={[...job.runs].reverse()}
            id={(run) => run.number}
            empty="No runs yet."
            columns={[
              [
                "Run",
                (run) => (
                  <>
                    {run.number}, {run.cause}
                    <small>{run.message}</small>
                  </>
                ),
              ],
              ["State", (run) => <State is={run.state} />],
              ["Started", (run) => <Ago ms={run.started_ms} />],
              [
                "Duration",
                (run) => run.ended_ms > 0 && run.started_ms > 0 && span(run.ended_ms - run.started_ms),
                "wide",
              ],
            ]}
          />
        </Card>
      )}
    </Loaded>
  );
}
