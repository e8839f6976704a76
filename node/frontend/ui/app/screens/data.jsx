// SPDX-License-Identifier: Apache-2.0
// The data of an app or service: its volumes, their backups, and the files that were replaced or left behind.
import { useEffect } from "preact/hooks";
import { Action } from "../actions.jsx";
import { call } from "../api.js";
import { askNodes, cluster, may, useCall, useLoad, within } from "../cluster.js";
import { byName, bytes } from "../format.js";
import { Ago, Card, Loaded, Missing, NodeLink, State, Table } from "../widgets.jsx";
import { isBackupOf, LastBackup } from "./backup_ages.jsx";
import { BackUpNow } from "./backups.jsx";
import { ActionButton } from "./findings.jsx";
import { RemoveVolume, SIZES_EVERY_MS, volumeUse } from "./resources.jsx";
import { BringBackDialog, Operations } from "./restore.jsx";
import { Snapshots } from "./snapshots.jsx";
import { BrowseVolume } from "./volume_files.jsx";

const sizeOf = (v) => (v.measured ? `${v.size_cut ? "over " : ""}${bytes(v.size_bytes)}` : "–");

/** What the nodes have. It is counted again when a node, a volume's home or a task of `name` has changed. */
function useOnNodes(name, located) {
  const nodes = cluster.nodes.filter((n) => n.role !== "witness" && n.status === "up");
  const ask = async () => (may("volume.list") ? askNodes(nodes, (node) => call("volume.list", { node })) : []);
  const list = useLoad(ask, name, SIZES_EVERY_MS);
  const operations = useOptional("volume.operations").data?.restores ?? [];
  const changes = JSON.stringify([
    nodes.map((n) => n.name),
    located.map((v) => v.node),
    operations.map((r) => [r.id, r.phase]),
  ]);
  useEffect(() => void (list.data && list.reload()), [changes]);
  return list;
}

/** As useCall(), with an empty reply for a token that may not call `verb`. */
const useOptional = (verb) => useLoad(async () => (may(verb) ? call(verb) : {}), verb);

/**
 * The cluster's volumes with the sizes that their nodes report, the volumes of single replicas, and whatever else is
 * backed up, such as host paths.
 */
function dataRows({ name, stack, located, onNodes, jobs }) {
  const isOwn = (v) =>
    v.services.some((service) => within(service, name)) || (v.slot ? within(v.slot, name) : v.stack === name);
  const current = onNodes.filter((v) => !v.old?.reason);
  const volumes = [
    ...located.filter(isOwn).flatMap((v) => {
      const copies = current.filter((c) => c.name === v.name && (c.node === v.node || !v.node));
      return copies.length ? copies.map((copy) => ({ ...copy, movable: !!v.node })) : [v];
    }),
    ...current.filter((v) => v.slot && isOwn(v)),
  ];
  const isListed = (job) => volumes.some((v) => isBackupOf(job, v));
  const others = jobs.filter((job) => job.stack === stack && (name === stack || !may("volume.list")) && !isListed(job));
  const items = new Map(others.map((job) => [job.name, { name: job.name, node: job.node, onlyBackedUp: true }]));
  return [
    ...volumes.map((v) => ({ ...v, jobs: jobs.filter((job) => isBackupOf(job, v)) })),
    ...[...items.values()].map((item) => ({ ...item, jobs: others.filter((job) => job.name === item.name) })),
  ].sort((a, b) => byName(a.name, b.name));
}

const Volumes = ({ rows }) => (
  <Table
    kind="stacked"
    rows={rows}
    id={(v) => `${v.node} ${v.name}`}
    empty="There are no volumes."
    columns={[
      [
        "Volume",
        (v) => (
          <>
            <b>{v.name}</b> {["node down", "node gone"].includes(v.status) && <State is="unreachable" />}
            <small>{!v.onlyBackedUp && volumeUse(v)}</small>
          </>
        ),
      ],
      ["Node", (v) => <NodeLink name={v.node} />, "labeled"],
      ["Size", sizeOf, "labeled nowrap"],
      ["Last backup", (v) => <LastBackup jobs={v.jobs} />, "labeled line"],
      may("volume.files") && [
        "",
        (v) => (
          <div class="buttons">
            {v.measured && <BrowseVolume {...v} />}
            {v.movable && <ActionButton kind="move-volume" volume={v.name} />}
          </div>
        ),
        "actions",
      ],
    ]}
  />
);

const OldData = ({ rows, after }) =>
  rows.length > 0 && (
    <Card title="Old data">
      <Table
        kind="stacked"
        rows={rows}
        id={(v) => `${v.node} ${v.name}`}
        columns={[
          [
            "Volume",
            (v) => (
              <>
                <b>{v.name}</b>
                <small>{v.old.reason}</small>
              </>
            ),
          ],
          ["Node", (v) => <NodeLink name={v.node} />, "labeled"],
          ["Size", sizeOf, "labeled nowrap"],
          ["Since", (v) => <Ago ms={v.old.since_ms} />, "labeled"],
          [
            "",
            ({ name, node }) => (
              <div class="buttons">
                <BrowseVolume {...{ name, node }} />
                <Action
                  as={BringBackDialog}
                  verb="volume.replace"
                  label="Bring back"
                  subject={name}
                  title={`Bring back ${name}`}
                  kept={name}
                  node={node}
                />
                <RemoveVolume onlyOld {...{ name, node, after }} />
              </div>
            ),
            "actions",
          ],
        ]}
      />
    </Card>
  );

export function Data({ name }) {
  const stack = name.split(".")[0];
  const locating = useOptional("volume.locate");
  const backups = useCall("offsite.list");
  const located = locating.data?.volumes ?? [];
  const nodes = useOnNodes(name, located);
  const onNodes = (nodes.data ?? []).flatMap(({ node, volumes = [] }) =>
    volumes.map((v) => ({ ...v, node, measured: true })),
  );
  const { targets, jobs: allJobs = [] } = backups.data ?? {};
  const jobs = allJobs.filter((job) => ["volume", "file"].includes(job.kind));
  const rows = dataRows({ name, stack, located, onNodes, jobs });
  const ownJobs = rows.flatMap((row) => row.jobs);
  const isOwn = (item) => [...rows, ...ownJobs].some((row) => row.name === item);
  return (
    <>
      <Missing answers={nodes.data ?? []} what="sizes" />
      <Card
        title="Volumes"
        beside={
          targets?.length === 0 ? (
            <span>
              There is no <a href="#/backups">backup target</a>.
            </span>
          ) : (
            ownJobs.length > 0 && (
              <BackUpNow
                subject={name}
                names={name === stack ? [stack] : [...new Set(ownJobs.map((job) => job.name))]}
              />
            )
          )
        }
      >
        <Loaded from={locating.data ? backups : locating}>{() => <Volumes rows={rows} />}</Loaded>
      </Card>
      {may("volume.operations") && <Operations concerns={isOwn} />}
      <OldData
        rows={onNodes.filter((v) => v.old?.reason && (isOwn(v.old.volume) || v.stack === name))}
        after={nodes.reload}
      />
      {targets?.length > 0 && may("offsite.snapshots") && (
        <Snapshots
          name={stack}
          newest={jobs.flatMap((job) => (job.stack === stack ? job.snapshot : [])).join()}
          concerns={(item) => name === stack || isOwn(item)}
        />
      )}
    </>
  );
}
