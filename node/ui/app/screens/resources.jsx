// SPDX-License-Identifier: Apache-2.0
// Volumes and images of all nodes, and the routes of the ingress.
import { useState } from "preact/hooks";
import { Action } from "../actions.jsx";
import { call } from "../api.js";
import { askNodes, cluster, useCall, useLoad } from "../cluster.js";
import { byName, bytes, count, matches, sum } from "../format.js";
import { Ago, Card, Filter, Loaded, Missing, Name, NodeLink, Outside, State, Table, Words } from "../widgets.jsx";
import { LastBackup } from "./backups.jsx";

const EVERY_MS = 300000; // counting the size of a volume reads all its folders

/** `removal(row)` is the request that removes it, or false while it is needed. The node checks that again. */
function OnNodes({ noun, title, use, removal, warning, typed, columns = [] }) {
  const [filter, setFilter] = useState("");
  const nodes = cluster.nodes.filter((n) => n.role !== "witness");
  const list = useLoad(
    () => askNodes(nodes, (node) => call(`${noun}.list`, { node })),
    nodes.map((n) => n.status).join(),
    EVERY_MS,
  );
  const rows = (list.data ?? [])
    .flatMap((answer) =>
      (answer[`${noun}s`] ?? []).map((row) => ({ ...row, name: row.name || row.digest, node: answer.node })),
    )
    .filter((row) => matches(filter, row.name, row.node))
    .sort((a, b) => byName(a.name, b.name));
  return (
    <Loaded from={list}>
      {(answers) => (
        <>
          <div class="tools">
            <Filter label={`Filter ${noun}s`} value={filter} set={setFilter} />
            <button onClick={list.reload}>Refresh</button>
            <small>
              {count(rows.length, noun)}, {bytes(sum(rows, (row) => row.size_bytes))}
            </small>
          </div>
          <Missing answers={answers} what={`${noun}s`} />
          <Card>
            <Table
              rows={rows}
              id={(row) => `${row.node} ${row.name} ${row.digest}`}
              empty={filter ? `No ${noun}s match “${filter}”.` : `No ${noun}s.`}
              columns={[
                [
                  title,
                  (row) => (
                    <>
                      <b>{row.name.replace(/^docker\.io\/(library\/)?/, "")}</b>
                      <small>{use(row)}</small>
                    </>
                  ),
                ],
                ["Node", (row) => <NodeLink name={row.node} />],
                ["Size", (row) => `${row.size_cut ? "over " : ""}${bytes(row.size_bytes)}`, "tight"],
                ...columns,
                ["Created", (row) => <Ago ms={row.created_ms} />, "wide"],
                [
                  "",
                  (row) =>
                    removal(row) && (
                      <Action
                        danger
                        typed={typed}
                        verb={`${noun}.remove`}
                        label="Remove"
                        subject={row.name}
                        title={`Remove ${row.name} from ${row.node}`}
                        request={{ ...removal(row), node: row.node }}
                        disabled={!!list.error}
                        after={list.reload}
                      >
                        {warning}
                      </Action>
                    ),
                  "end",
                ],
              ]}
            />
          </Card>
        </>
      )}
    </Loaded>
  );
}

const usersOf = (volume) => (volume.services.length ? volume.services : volume.users).join(", ");

function copiesOf({ copies }) {
  if (!copies?.state) return "";
  const progress = copies.percent ? ` (${copies.percent}%)` : "";
  const since = copies.behind_ms && !copies.percent ? ` since ${new Date(copies.behind_ms).toLocaleString()}` : "";
  return `; second copy${copies.second_node ? ` on ${copies.second_node}` : ""}: ${copies.state}${progress}${since}`;
}

function volumeUse(volume) {
  const pinned = volume.home && !volume.copies?.state ? ", pinned to this node" : "";
  return (usersOf(volume) ? `used by ${usersOf(volume)}${pinned}` : "not in use") + copiesOf(volume);
}

export function Volumes() {
  const { targets = [], jobs = [] } = useCall("offsite.list").data ?? {};
  return (
    <OnNodes
      noun="volume"
      title="Volume"
      typed
      warning="Permanently deletes the volume and its data."
      use={volumeUse}
      removal={(v) => !usersOf(v) && { volume: v.name }}
      columns={targets.length ? [["Last backup", (row) => <LastBackup jobs={jobs} volume={row} />]] : []}
    />
  );
}

function imageUse({ damaged, containers, kept }) {
  if (damaged) return <State is="damaged" />;
  return containers ? `used by ${count(containers, "container")}` : kept ? "kept for a service" : "not in use";
}

export const Images = () => (
  <OnNodes
    noun="image"
    title="Image"
    warning="Copies on other nodes are not removed."
    use={imageUse}
    removal={(i) => !i.containers && !i.kept && { name: i.name }}
  />
);

export const Ingress = () => (
  <Card>
    <Loaded from={useCall("ingress.list")}>
      {({ routes }) => (
        <Table
          rows={routes}
          id={(_, i) => i}
          empty={
            <>
              No ingress routes yet. See <code>wherry help ingress</code> to add one.
            </>
          }
          columns={[
            [
              "Address",
              (r) => (
                <>
                  <Outside url={r.url}>{r.url}</Outside>
                  <small>
                    <Words text={r.problem} />
                  </small>
                </>
              ),
            ],
            [
              "Service",
              (r) => (
                <>
                  <Name of={r.service} />
                  <small>
                    {r.redirect
                      ? `redirects to ${r.redirect}`
                      : `port ${r.port}, ${count(r.tasks, "task")}${r.weight < 100 ? `, ${r.weight}%` : ""}`}
                  </small>
                </>
              ),
            ],
            [
              "State",
              (r) => (
                <State
                  is={r.paused ? "paused" : !r.tasks && !r.redirect ? "down" : r.problem ? "warning" : "serving"}
                />
              ),
            ],
            [
              "Certificate",
              (r) => (
                <>
                  {r.certificate}
                  <small>{r.certificate_state}</small>
                </>
              ),
              "wide",
            ],
          ]}
        />
      )}
    </Loaded>
  </Card>
);
