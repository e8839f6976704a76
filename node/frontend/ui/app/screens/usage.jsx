// SPDX-License-Identifier: Apache-2.0
// What each stack uses on all nodes, beside its quota.
import { useState } from "preact/hooks";
import { call } from "../api.js";
import { useLoad } from "../cluster.js";
import { byName, bytes, matches } from "../format.js";
import { Ago, Bar, Card, Filter, Head, Loaded, Missing, Name, Table } from "../widgets.jsx";

const EVERY_MS = 15000;
const cpus = (milli) => `${+(milli / 1000).toFixed(2)}`;

function Amount({ used = 0, quota, units = bytes }) {
  if (!quota) return <span class="nowrap">{units(used)}</span>;
  return (
    <div class="gauge">
      {units(used)} <span class="wide">of {units(quota)}</span>
      <Bar part={used} whole={quota} kind={used > 0.9 * quota ? "warn" : ""} />
    </div>
  );
}

const COLUMNS = [
  ["Tasks", (u) => <Amount used={u.tasks} quota={u.quota?.tasks} units={String} />, "wide"],
  ["CPUs", (u) => <Amount used={u.cpu_milli} quota={u.quota?.cpu_milli} units={cpus} />, "wide"],
  [
    "Memory",
    (u) => (
      <>
        <Amount used={u.memory_bytes} quota={u.quota?.memory_bytes} />
        {u.swap_bytes > 0 && <small>and {bytes(u.swap_bytes)} of swap</small>}
      </>
    ),
  ],
  [
    "Disk",
    (u) => (
      <>
        <Amount used={u.disk_bytes} quota={u.quota?.disk_bytes} />
        {u.disk_incomplete && <small>still counting</small>}
      </>
    ),
  ],
  [
    "Traffic",
    (u) =>
      u.traffic_since_ms > 0 && (
        <>
          {bytes(u.received_bytes ?? 0)} in, {bytes(u.sent_bytes ?? 0)} out
          <small>
            since <Ago ms={u.traffic_since_ms} />
          </small>
        </>
      ),
    "wide",
  ],
];

const byMemory = (a, b) => (b.memory_bytes ?? 0) - (a.memory_bytes ?? 0) || byName(a.name, b.name);

export function Usage() {
  const [filter, setFilter] = useState("");
  const usage = useLoad(() => call("stack.usage"), "usage", EVERY_MS);
  return (
    <>
      <Head title="Usage" />
      <Loaded from={usage}>
        {({ stacks = [], tokens = [], nodes = [] }) => (
          <>
            <Missing what="usage" answers={nodes.map((n) => ({ node: n.name, error: n.error && { message: n.error } }))} />
            {stacks.length > 0 && (
              <div class="tools">
                <Filter label="Filter apps" value={filter} set={setFilter} />
              </div>
            )}
            <Card>
              <Table
                rows={stacks.filter((u) => matches(filter, u.name)).sort(byMemory)}
                empty={filter ? `No apps match “${filter}”.` : "No apps yet. What each one uses shows up here."}
                columns={[["App", (u) => <Name of={u.name} />], ...COLUMNS]}
              />
            </Card>
            {tokens.length > 0 && (
              <Card title="Quotas of tokens">
                <Table rows={tokens} columns={[["Token", (u) => u.name], ...COLUMNS]} />
              </Card>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}
