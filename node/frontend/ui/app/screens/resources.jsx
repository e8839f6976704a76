// SPDX-License-Identifier: Apache-2.0
// Volumes and images of all nodes.
import { useState } from "preact/hooks";
import { Action } from "../actions.jsx";
import { call } from "../api.js";
import { askNodes, cluster, useCall, useLoad } from "../cluster.js";
import { byName, bytes, count, matches, sum } from "../format.js";
import { Ago, Card, Filter, Head, Loaded, Missing, NodeLink, State, Table } from "../widgets.jsx";
import { isBackupOf, LastBackup } from "./backup_ages.jsx";
import { BrowseVolume, VolumeFiles } from "./volume_files.jsx";

export const SIZES_EVERY_MS = 300000; // counting the size of a volume reads all its folders

/** `rowsOf(answers)` gives rows with a `name`, `nodes` and `size_bytes`. `buttons(row, removal)` are those of a row. */
function OnNodes({ noun, title, rowsOf, use, buttons, columns = [] }) {
  const [filter, setFilter] = useState("");
  const nodes = cluster.nodes.filter((n) => n.role !== "witness");
  const list = useLoad(
    () => askNodes(nodes, (node) => call(`${noun}.list`, { node })),
    nodes.map((n) => n.status).join(),
    SIZES_EVERY_MS,
  );
  const rows = rowsOf(list.data ?? [])
    .filter((row) => matches(filter, row.name, ...row.nodes))
    .sort((a, b) => byName(a.name, b.name));
  const removal = { danger: true, verb: `${noun}.remove`, label: "Remove", disabled: !!list.error, after: list.reload };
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
              kind="stacked"
              rows={rows}
              id={(row) => row.digest ?? `${row.node} ${row.name}`}
              empty={
                answers.every((a) => a.error)
                  ? `Cannot load the ${noun}s. Select Refresh to try again.`
                  : `No ${noun}s${filter && ` match “${filter}”`}.`
              }
              columns={[
                [
                  title,
                  (row) => (
                    <>
                      <b>{row.name}</b> {row.away && <State is="unreachable" />}
                      <small>{use(row)}</small>
                    </>
                  ),
                ],
                [
                  noun === "image" ? "Nodes" : "Node",
                  (row) => row.nodes.map((node, i) => [i > 0 && ", ", <NodeLink name={node} />]),
                ],
                ["Size", (row) => !row.away && `${row.size_cut ? "over " : ""}${bytes(row.size_bytes)}`, "tight"],
                ...columns,
                ["Created", (row) => <Ago ms={row.created_ms} />, "wide"],
                ["", (row) => buttons(row, removal), "end"],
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

export function volumeUse(volume) {
  if (volume.old?.reason) return `old data: ${volume.old.reason}`;
  const pinned = volume.home && !volume.copies?.state ? ", pinned to this node" : "";
  return (usersOf(volume) ? `used by ${usersOf(volume)}${pinned}` : "not in use") + copiesOf(volume);
}

/** What the nodes have, and the `located` volumes of the cluster state whose node did not answer or is gone. */
function volumeRows(answers, located) {
  const answered = (node) => answers.some((a) => a.node === node && !a.error);
  return [
    ...answers.flatMap(({ node, volumes = [] }) => volumes.map((v) => ({ ...v, node }))),
    ...located.filter((v) => v.node && !answered(v.node)).map((v) => ({ ...v, away: true })),
  ].map((v) => ({ ...v, nodes: [v.node] }));
}

export const RemoveVolume = ({ name, node, onlyOld, ...props }) => (
  <Action
    danger
    typed
    verb="volume.remove"
    label="Remove"
    subject={name}
    title={`Remove ${name} from ${node}`}
    request={{ volume: name, node, only_old: onlyOld }}
    {...props}
  >
    Permanently deletes the volume and its data.
  </Action>
);

function AllVolumes() {
  const { targets = [], jobs = [] } = useCall("offsite.list").data ?? {};
  const located = useCall("volume.locate").data?.volumes ?? [];
  return (
    <OnNodes
      noun="volume"
      title="Volume"
      rowsOf={(answers) => volumeRows(answers, located)}
      use={volumeUse}
      buttons={({ name, node, ...v }, removal) =>
        !v.away && (
          <div class="buttons">
            <BrowseVolume {...{ name, node }} />
            {!usersOf(v) && <RemoveVolume {...{ name, node }} {...removal} />}
          </div>
        )
      }
      columns={
        targets.length
          ? [["Last backup", (row) => <LastBackup jobs={jobs.filter((job) => isBackupOf(job, row))} />, "line labeled"]]
          : []
      }
    />
  );
}

export const Volumes = ({ title, name, tab = "" }) =>
  name ? (
    <VolumeFiles volume={decodeURIComponent(name)} place={decodeURIComponent(tab)} />
  ) : (
    <>
      <Head title={title} />
      <AllVolumes />
    </>
  );

const unique = (items) => [...new Set(items)];
const shortName = (name) => name.replace(/^docker\.io\/(library\/)?/, "").replace(/(sha256:\w{12})\w+/, "$1");

/** One row for each digest. Its `copies` are its names on each node. */
function imageRows(answers) {
  const byDigest = new Map();
  for (const { node, images = [] } of answers)
    for (const image of images)
      byDigest.set(image.digest, [
        ...(byDigest.get(image.digest) ?? []),
        { ...image, name: image.name || image.digest, node },
      ]);
  return [...byDigest.values()].map((copies) => {
    const names = unique(copies.map((c) => c.name));
    const tags = names.filter((name) => !name.includes("sha256:"));
    const name = (tags.length ? tags : names.slice(0, 1)).map(shortName).sort(byName).join(", ");
    return { ...copies[0], name, copies, nodes: unique(copies.map((c) => c.node)) };
  });
}

function imageUse({ digest, nodes, copies }) {
  const damaged = unique(copies.filter((c) => c.damaged).map((c) => c.node));
  // Each name of an image counts the same containers.
  const containers = sum(nodes, (node) => Math.max(...copies.filter((c) => c.node === node).map((c) => c.containers)));
  const idle = copies.some((c) => c.kept) ? "kept for a service" : "not in use";
  return (
    <>
      {digest.slice(7, 19)} · {containers ? `used by ${count(containers, "container")}` : idle}{" "}
      {damaged.length > 0 && [<State is="damaged" />, ` on ${damaged.join(", ")}`]}
    </>
  );
}

function imageRemoval({ name, nodes, copies }, button) {
  const unused = nodes.filter((node) => !copies.some((c) => c.node === node && (c.containers || c.kept)));
  const request = copies.filter((c) => unused.includes(c.node)).map((c) => ({ name: c.name, node: c.node }));
  return (
    unused.length > 0 && (
      <Action {...button} missingOk subject={name} request={request}>
        Removes the image from {unused.join(", ")}.{" "}
        {unused.length < nodes.length ? "It stays where it is in use." : "If no registry has it, it is lost."}
      </Action>
    )
  );
}

export const Images = () => (
  <OnNodes noun="image" title="Image" rowsOf={imageRows} use={imageUse} buttons={imageRemoval} />
);
