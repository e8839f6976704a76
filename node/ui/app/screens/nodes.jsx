// SPDX-License-Identifier: Apache-2.0
// All members, and one.
import { useState } from "preact/hooks";
import { Action, Foresight } from "../actions.jsx";
import { call } from "../api.js";
import { askMembers, cluster, may, useLoad } from "../cluster.js";
import { bytes, count } from "../format.js";
import { Ago, Bar, Card, Empty, Facts, Head, Member, State, Table, Tabs } from "../widgets.jsx";
import { Events } from "./events.jsx";
import { Graphs } from "./graphs.jsx";
import { Tasks } from "./tasks.jsx";

const stateOf = (node) => (node.status === "up" && node.availability !== "active" ? node.availability : node.status);
const roleOf = (node) => (node.leader ? "leader" : node.role);

function Gauge({ part, whole, of }) {
  if (part === undefined || !whole) return "–";
  return (
    <div class="gauge">
      {Math.min(100, Math.round((100 * part) / whole))}% <span class="wide">of {of ?? bytes(whole)}</span>
      <Bar part={part} whole={whole} kind={part > 0.9 * whole ? "warn" : ""} />
    </div>
  );
}

export function MemberTable() {
  const [every, setEvery] = useState(10000);
  const { data } = useLoad(
    async () => {
      const answers = await askMembers(cluster.nodes, (node) => call("usage.list", { node, since_ms: -1 }));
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
          "Member",
          (n) => (
            <>
              <Member name={n.name} />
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

function OneMember({ node, tab }) {
  const { name } = node;
  const set = (label, availability, text) =>
    node.availability !== availability &&
    node.role !== "witness" && (
      <Action verb="node.set" label={label} subject={name} request={{ name, availability }}>
        {text}
      </Action>
    );
  return (
    <>
      <Head title={name} state={stateOf(node)} above={<a href="#/members">Members</a>}>
        {set("Activate", "active", "It takes tasks again.")}
        {set("Pause", "pause", "It keeps its tasks and gets no new ones.")}
        {set(
          "Drain",
          "drain",
          <>
            Its tasks move to other members.
            <Foresight request={{ action: "drain", name }} />
          </>,
        )}
      </Head>
      <Facts
        of={{
          Role: roleOf(node),
          Address: node.address,
          Machine: `${node.arch}, ${count(node.cpu_milli / 1000, "core")}, ${bytes(node.memory_bytes)}`,
          Reserved: `${count(node.cpu_reserved_milli / 1000, "core")}, ${bytes(node.memory_reserved_bytes)}`,
          Version: node.version,
          Joined: <Ago ms={node.joined_ms} />,
          Labels: node.labels.map((l) => `${l.key}=${l.value}`).join(", "),
        }}
      />
      <Tabs
        base={`#/members/${name}`}
        chosen={tab}
        tabs={{ Tasks: <Tasks node={name} />, Graphs: <Graphs node={name} />, Events: <Events name={name} /> }}
      />
    </>
  );
}

export function Members({ name, tab }) {
  const node = cluster.nodes.find((n) => n.name === name);
  if (node) return <OneMember node={node} tab={tab} />;
  return (
    <>
      <Head title="Members" />
      {name && <Empty>There is no member {name}.</Empty>}
      <Card>
        <MemberTable />
      </Card>
      {may("token.create") && (
        <small>
          To add a machine, run <code>wherry token</code> on a member. It prints the command to join with.
        </small>
      )}
    </>
  );
}
