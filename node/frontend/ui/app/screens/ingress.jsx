// SPDX-License-Identifier: Apache-2.0
// The routes of the ingress, their weights, and the latest requests.
import { useState } from "preact/hooks";
import { Action, Dialog } from "../actions.jsx";
import { call } from "../api.js";
import { askNodes, cluster, useCall, useLoad } from "../cluster.js";
import { Field, useFields } from "../form.jsx";
import { byName, bytes, clock, count, matches, sum } from "../format.js";
import {
  Address,
  Card,
  Check,
  Filter,
  Head,
  Loaded,
  Missing,
  Name,
  Outside,
  State,
  Table,
  Tabs,
  Words,
} from "../widgets.jsx";

const REQUESTS_KEPT = 2000;
const POLL_MS = 2000;
const UNTIL_DEPLOY = "The next deploy restores the weights from the Compose file.";

function Weights({ sharing, ...props }) {
  const [values, bind] = useFields(Object.fromEntries(sharing.map((r) => [r.service, r.weight])));
  const weights = sharing.map(({ service }) => ({ service, percent: +values[service] }));
  const total = sum(weights, (w) => w.percent);
  return (
    <Dialog {...props} form label="Save" request={{ weights }} ready={total === 100}>
      {sharing.map(({ service, tasks }) => (
        <Field
          key={service}
          label={`${service} (%)`}
          hint={count(tasks, "healthy task")}
          type="number"
          min="0"
          max="100"
          required
          {...bind(service)}
        />
      ))}
      <p aria-live="polite">{total === 100 ? UNTIL_DEPLOY : `The weights add up to ${total}%, but must make 100%.`}</p>
    </Dialog>
  );
}

function CanaryButtons({ route, routes }) {
  const { service, url } = route;
  const sharing = routes.filter((r) => r.url === url && !r.redirect);
  return (
    sharing.length > 1 && (
      <div class="buttons">
        {route.weight < 100 && (
          <Action
            verb="ingress.weight"
            label="Promote"
            subject={service}
            disabled={!route.tasks}
            request={{ weights: [{ service, percent: 100 }] }}
          >
            Sends all requests for {url} to {service}. The other services keep running. {UNTIL_DEPLOY}
          </Action>
        )}
        <Action
          as={Weights}
          verb="ingress.weight"
          label="Set weight"
          subject={`of ${service}`}
          title={`Split the traffic for ${route.host}`}
          done={`Saved the weights of ${route.host}`}
          sharing={sharing}
        />
      </div>
    )
  );
}

const isWebUi = (route) => route.service === "_wherry.ui";

function stateOf({ paused, tasks, redirect, problem, weight }) {
  if (paused) return "paused";
  if (!redirect && !weight) return "standby";
  if (!redirect && !tasks) return "down";
  return problem ? "warning" : "serving";
}

const Target = ({ route: r }) => (
  <>
    <Name of={r.service} />
    <small>
      {r.redirect
        ? `redirects to ${r.redirect}`
        : `port ${r.port}, ${count(r.tasks, "task")}${r.weight < 100 ? `, ${r.weight}%` : ""}`}
    </small>
  </>
);

const columnsFor = (routes) => [
  [
    "Address",
    (r) => (
      <>
        <Outside url={r.url}>
          <Address text={r.url} />
        </Outside>
        <small>
          <Words text={r.problem} />
        </small>
      </>
    ),
  ],
  ["Service", (r) => (isWebUi(r) ? "This web UI" : <Target route={r} />)],
  ["State", (r) => <State is={stateOf(r)} />],
  [
    "Certificate",
    (r) => (
      <>
        <span class="nowrap">{r.has_cluster_ca ? "the cluster’s CA" : r.certificate}</span>
        <small>{r.certificate_state}</small>
      </>
    ),
    "wide",
  ],
  ["", (r) => CanaryButtons({ route: r, routes }), "actions"],
];

function Routes() {
  const [filter, setFilter] = useState("");
  return (
    <Loaded from={useCall("ingress.list")}>
      {({ routes }) => (
        <>
          {routes.length > 0 && (
            <div class="tools">
              <Filter label="Filter domains" value={filter} set={setFilter} />
            </div>
          )}
          <Card>
            <Table
              kind="stacked"
              rows={routes
                .filter((r) => matches(filter, r.url, r.service, stateOf(r)))
                .sort((a, b) => byName(a.host, b.host))}
              id={(_, i) => i}
              empty={filter ? `No domains match “${filter}”.` : "No domains yet. Add one on the Domains tab of an app."}
              columns={columnsFor(routes)}
            />
          </Card>
        </>
      )}
    </Loaded>
  );
}

/** Adds each node's new requests to those read before, the newest first. */
async function readOn({ cursors, requests } = { cursors: {}, requests: [] }) {
  const nodes = cluster.nodes.filter((n) => n.role !== "witness");
  const answers = await askNodes(nodes, (node) => call("ingress.log", { node, after: cursors[node] }));
  return {
    answers,
    cursors: Object.fromEntries(answers.map((a) => [a.node, a.cursor ?? cursors[a.node]])),
    requests: [...answers.flatMap((a) => a.requests ?? []), ...requests]
      .sort((a, b) => b.at_ms - a.at_ms)
      .slice(0, REQUESTS_KEPT),
  };
}

const Status = ({ code }) => <span class={`state ${code >= 500 ? "bad" : code >= 400 ? "warn" : "good"}`}>{code}</span>;

function Requests() {
  const [filter, setFilter] = useState("");
  const [held, setHeld] = useState(null);
  const log = useLoad(readOn, "requests", POLL_MS);
  const wanted = (r) => matches(filter, r.status, r.method, r.host + r.path, r.client, r.task, r.node, r.error);
  return (
    <Loaded from={log}>
      {({ answers, requests }) => (
        <>
          <div class="tools">
            <Filter label="Filter requests" value={filter} set={setFilter} />
            <Check value={!held} set={(on) => setHeld(on ? null : requests)}>
              Follow
            </Check>
          </div>
          <Missing answers={answers} what="requests" />
          <Card>
            <Table
              kind="stacked"
              rows={(held ?? requests).filter(wanted)}
              id={(_, i) => i}
              empty={
                answers.every((a) => a.error)
                  ? "Cannot load the requests."
                  : `No requests ${filter ? `match “${filter}”` : "yet"}.`
              }
              columns={[
                [
                  "Request",
                  (r) => (
                    <>
                      {r.method} <Address text={r.host} />
                      {r.path}
                      <small>{r.error}</small>
                    </>
                  ),
                ],
                ["Status", (r) => <Status code={r.status} />, "tight"],
                ["Time", (r) => clock(r.at_ms), "tight"],
                ["Duration", (r) => `${r.duration_ms} ms`, "tight"],
                ["Size", (r) => bytes(r.bytes), "tight wide"],
                ["Client", (r) => `${r.client} via ${r.node}`, "wide"],
                ["Task", (r) => r.task && <Name of={r.task} />],
              ]}
            />
          </Card>
        </>
      )}
    </Loaded>
  );
}

export const Ingress = ({ name }) => (
  <>
    <Head title="Domains" />
    <Tabs base="#/ingress" chosen={name} tabs={{ Routes: <Routes />, Requests: <Requests /> }} />
  </>
);
