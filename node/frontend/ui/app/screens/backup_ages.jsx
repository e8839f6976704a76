// SPDX-License-Identifier: Apache-2.0
// How old the off-site backups are: of each target, and of one volume.
import { cluster } from "../cluster.js";
import { bytes } from "../format.js";
import { Ago, Card, State, Table } from "../widgets.jsx";

export const Age = ({ ms }) => (ms > 0 ? <Ago ms={ms} /> : "never");

export function stateOf({ failed, overdue, missing, items }) {
  if (failed) return "failing";
  if (overdue) return "overdue";
  return missing || !items ? "pending" : "ok";
}

/** A token that is limited to stacks sees only their backups, so a target without any would look unused. */
const isRelevant = ({ items }) => items > 0 || !cluster.session.stacks.length;

/** `backups` are the summaries in the reply of cluster.health. */
export const BackupTargets = ({ backups }) =>
  backups?.some(isRelevant) && (
    <Card title="Off-site backups" beside={<a href="#/backups">Details</a>}>
      <Table
        rows={backups.filter(isRelevant)}
        id={(row) => row.target}
        columns={[
          ["Target", (row) => <b class="target-name">{row.target}</b>],
          ["State", (row) => <State is={stateOf(row)} />, "tight"],
          ["Last good backup", (row) => <Age ms={row.oldest_ms} />],
          ["Last drill", (row) => <Age ms={row.drill_ms} />],
          ["Size", (row) => bytes(row.bytes), "wide"],
        ]}
      />
    </Card>
  );

/** `job` is from the reply of offsite.list. */
export const isBackupOf = (job, volume) =>
  job.kind === "volume" && job.storage === volume.name && (job.node === volume.node || !!volume.copies?.state);

/** `jobs` are those of one volume, one for each target. */
export function LastBackup({ jobs }) {
  if (!jobs.length) return "not backed up";
  return jobs.map((job) => (
    <div key={job.target}>
      {job.state === "off" ? "off" : <Age ms={job.at_ms} />}{" "}
      {["failed", "overdue"].includes(job.state) && <State is={job.state} />}
      {(job.running || job.requested) && <State is={job.running ? "in progress" : "queued"} />}
      <small>{[job.target, job.method].filter(Boolean).join(", ")}</small>
    </div>
  ));
}
