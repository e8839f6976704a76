// SPDX-License-Identifier: Apache-2.0
// All nodes, and one.
import { useState } from "preact/hooks";
import { Action, Foresight } from "../actions.jsx";
import { call } from "../api.js";
import { askNodes, cluster, may, useLoad } from "../cluster.js";
import { bytes, count } from "../format.js";
import { lazy } from "../lazy.jsx";
import { Ago, Bar, Card, Empty, Facts, Head, NodeLink, State, Table, Tabs } from "../widgets.jsx";
import { Events } from "./events.jsx";
import { ActionButton, Issues, ofNode } from "./findings.jsx";
import { Tasks } from "./tasks.jsx";

const Graphs = lazy("Graphs");

const stateOf = (node) => (node.status === "up" && node.availability !== "active" ? node.availability : node.status);
const roleOf = (node) => (node.leader ? "leader" : node.role);
const siteOf = (node) => node.labels.find((l) => l.key === "site")?.value;

function Gauge({ part, whole, of }) {
  if (part === undefined || !whole) return "–";
  return (
    <div class="gauge">
      {Math.min(100, Math.round((100 * part) / whole))}% <span class="wide">of {of ?? bytes(whole)}</span>
      <Bar part={part} whole={whole} kind={part > 0.9 * whole ? "warn" : ""} />
    </div>
  );
}

export function NodeTable() {
  const [every, setEvery] = useState(10000);
  const { data } = useLoad(
    async () => {
      const answers = await askNodes(cluster.nodes, (node) => call("usage.list", { node, since_ms: -1 }));
      setEvery(answers.every((a) => a.error || a.now) ? 10000 : 1000); // a first sample takes a moment
      return answers;
    },
    "usage",
    every,
  );
  const rows = cluster.nodes.map((n) => ({ ...(n.status === "up" && data?.find((a) => a.node === n.name)), ...n }));
  return (
    <Table
      rows={rows}
      columns={[
        [
          "Node",
          (n) => (
            <>
              <NodeLink name={n.name} />
              <small>
                {roleOf(n)}
                <span class="wide"> · {n.address.replace(/:\d+$/, "")}</span>
              </small>
            </>
          ),
        ],
        [
          "State",
          (n) => (
            <>
              <State is={stateOf(n)} />
              <small>{n.status === "down" ? <Ago ms={n.status_ms} /> : n.disk_full && "disk full"}</small>
            </>
          ),
        ],
        ...(rows.some(siteOf) ? [["Site", (n) => siteOf(n) || "–", "wide"]] : []),
        ["Tasks", (n) => n.tasks, "wide"],
        [
          "CPU",
          (n) => <Gauge part={n.now?.cpu_micro} whole={n.cpu_milli * 1000} of={count(n.cpu_milli / 1000, "core")} />,
        ],
        ["Memory", (n) => <Gauge part={n.now?.memory_bytes} whole={n.memory_bytes} />],
        ["Disk", (n) => <Gauge part={n.now?.disk_bytes} whole={n.disk_total_bytes} />],
      ]}
    />
  );
}

function OneNode({ node, tab, health }) {
  const { name } = node;
  const set = (label, availability, text) =>
    node.availability !== availability &&
    node.role !== "witness" && (
      <Action verb="node.set" label={label} subject={name} request={{ name, availability, interactive: true }}>
        {text}
      </Action>
    );
  return (
    <>
      <Head title={name} state={stateOf(node)} above={<a href="#/nodes">Nodes</a>}>
        {set("Activate", "active", "Allows new tasks to be scheduled on this node.")}
        {set("Pause", "pause", "Stops scheduling new tasks on this node. Existing tasks keep running.")}
        {set(
          "Drain",
          "drain",
          <>
            Moves this node's tasks to other nodes.
            <Foresight request={{ action: "drain", name }} />
          </>,
        )}
        {node.status === "down" && <ActionButton kind="remove-node" node={name} />}
      </Head>
      <Issues health={health} concerns={ofNode(name)} />
      <Facts
        of={{
          Role: roleOf(node),
          Address: [node.address, node.address6].filter(Boolean).join(", "),
          Hardware: `${node.arch}, ${count(node.cpu_milli / 1000, "core")}, ${bytes(node.memory_bytes)}`,
          Reserved: `${count(node.cpu_reserved_milli / 1000, "core")}, ${bytes(node.memory_reserved_bytes)}`,
          Version: node.version,
          Joined: <Ago ms={node.joined_ms} />,
          Labels: node.labels.map((l) => `${l.key}=${l.value}`).join(", "),
        }}
      />
      <Tabs
        base={`#/nodes/${name}`}
        chosen={tab}
        tabs={{ Tasks: <Tasks node={name} />, Graphs: <Graphs node={name} />, Events: <Events name={name} /> }}
      />
    </>
  );
}

export function Nodes({ name, tab, health }) {
  const node = cluster.nodes.find((n) => n.name === name);
  if (node) return <OneNode {...{ node, tab, health }} />;
  return (
    <>
      <Head title="Nodes" />
      {name && <Empty>No such node: {name}</Empty>}
      <Card>
        <NodeTable />
      </Card>
      {may("token.create") && (
        <small>
          To add a node, run <code>wherry machine add USER@HOST</code> on your laptop.
        </small>
      )}
    </>
  );
}
