// SPDX-License-Identifier: Apache-2.0
// Off-site backups: the targets, what is backed up to them, and how old that is.
import { useState } from "preact/hooks";
import { Action, Dialog } from "../actions.jsx";
import { may, useCall } from "../cluster.js";
import { bytes, matches, moment, rank } from "../format.js";
import { Card, Empty, Filter, Head, Loaded, NodeLink, State, Table, Words } from "../widgets.jsx";
import { Age, stateOf } from "./backup_ages.jsx";
import { BackupFiles } from "./backup_files.jsx";
import { ShowKey, TargetForm } from "./backup_target.jsx";
import { Operations } from "./restore.jsx";
import { Snapshots } from "./snapshots.jsx";

const JOB_TITLES = { state: "Cluster state", drill: "Restore drill", prune: "Pruning" };
const isData = (job) => ["volume", "file"].includes(job.kind);

function jobState({ kind, state, running, requested }) {
  if (running || requested) return running ? "in progress" : "queued";
  return state === "pending" && ["drill", "prune"].includes(kind) ? "scheduled" : state;
}

/** Backs up `names`, by default the subject, to `target` or else to all targets. */
export const BackUpDialog = ({ subject, names = subject ? [subject] : [], target, ...props }) => (
  <Dialog
    {...props}
    title={`Back up ${subject ?? "everything"}`}
    request={{ action: "backup", names, target }}
    result={({ skipped }) => skipped.length > 0 && skipped.map((text) => <p class="notice warn">{text}</p>)}
  >
    Starts the backup {target && `to ${target} `}now, whatever the schedule.
  </Dialog>
);

export const BackUpNow = (props) => <Action as={BackUpDialog} verb="offsite.request" label="Back up" {...props} />;

const TargetButtons = ({ target, name = target.name }) => (
  <div class="buttons">
    {may("offsite.set") && (
      <Action verb="offsite.request" label="Verify" subject={name} request={{ target: name, action: "verify" }}>
        Runs a drill now: checks the repository, and restores one volume to a temporary directory.
      </Action>
    )}
    <Action as={ShowKey} verb="offsite.key" label="Recovery key" subject={name} />
    <Action as={TargetForm} verb="offsite.set" label="Edit" subject={name} title={`Edit ${name}`} old={target} />
    <Action danger typed verb="offsite.remove" label="Remove" subject={name} request={{ name }}>
      Stops the backups to this target. Nothing is deleted there, but you need the recovery key to read it again.
    </Action>
  </div>
);

const Targets = ({ targets }) => (
  <Card title="Targets">
    <Table
      kind="stacked"
      rows={targets}
      columns={[
        [
          "Target",
          (t) => (
            <>
              <b>{t.name}</b>
              <small>{t.url}</small>
            </>
          ),
        ],
        ["State", (t) => <State is={t.damaged ? "damaged" : stateOf(t.summary)} />, "tight"],
        ["Schedule", (t) => t.settings.schedule, "labeled nowrap"],
        ["Last good backup", (t) => <Age ms={t.summary.oldest_ms} />, "labeled"],
        ["Last drill", (t) => <Age ms={t.summary.drill_ms} />, "labeled"],
        may("offsite.set") && ["", (t) => <TargetButtons target={t} />, "actions"],
      ]}
    />
  </Card>
);

function Item({ job }) {
  const browsable = isData(job) && job.at_ms > 0 && may("offsite.snapshots");
  return (
    <>
      {browsable ? (
        <a class="name" href={`#/backups/${encodeURIComponent(job.name)}`}>
          {job.name}
        </a>
      ) : (
        <b>{job.storage ? job.name : (JOB_TITLES[job.kind] ?? job.name)}</b>
      )}
      <small>
        <Words text={job.error || job.blocked || job.note} />
      </small>
      {job.live_advice && (
        <small>
          The {job.live_database} database was copied while it ran, so it may not restore; {job.live_advice}
        </small>
      )}
    </>
  );
}

function Jobs({ jobs, targets }) {
  const [filter, setFilter] = useState("");
  const urgency = (job) => (["failed", "overdue"].includes(job.state) ? rank(job.state) : 9);
  const rows = jobs
    .filter((job) => matches(filter, job.name, job.stack, job.target, job.node, job.state))
    .sort((a, b) => urgency(a) - urgency(b));
  return (
    <>
      <div class="tools">
        <Filter label="Filter backups" value={filter} set={setFilter} />
      </div>
      <Card>
        <Table
          kind="stacked"
          rows={rows}
          id={(job) => `${job.target} ${job.kind} ${job.name}`}
          empty={filter ? `No backups match “${filter}”.` : "Your apps have no volumes to back up."}
          columns={[
            ["Item", (job) => <Item job={job} />],
            ["State", (job) => <State is={jobState(job)} />, "tight"],
            targets.length > 1 && ["Target", (job) => job.target, "labeled"],
            ["Node", (job) => <NodeLink name={job.node} />, "wide"],
            ["Last good", (job) => <Age ms={job.at_ms} />, "labeled"],
            [
              "Size",
              (job) => job.bytes > 0 && [bytes(job.bytes), job.method].filter(Boolean).join(", "),
              "labeled nowrap",
            ],
            ["Next", (job) => job.due_ms > 0 && moment(job.due_ms), "wide nowrap"],
            may("offsite.request") && [
              "",
              (job) => isData(job) && <BackUpNow subject={job.name} target={job.target} />,
              "actions",
            ],
          ]}
        />
      </Card>
    </>
  );
}

function AllBackups() {
  const list = useCall("offsite.list");
  const targets = list.data?.targets;
  return (
    <>
      <Head title="Backups">
        {targets?.length > 0 && <BackUpNow label="Back up all" />}
        {targets && (
          <Action as={TargetForm} primary verb="offsite.set" label="Add target" title="Add target" targets={targets} />
        )}
      </Head>
      <Loaded from={list}>
        {({ jobs }) =>
          targets.length ? (
            <>
              <Targets targets={targets} />
              {may("volume.operations") && <Operations />}
              <Jobs {...{ jobs, targets }} />
            </>
          ) : (
            <Card>
              <Empty>
                No volume is backed up. {may("offsite.set") ? "Add" : "An admin can add"} a target on S3, SFTP or a file
                server to back up the whole cluster every day.
              </Empty>
            </Card>
          )
        }
      </Loaded>
    </>
  );
}

const OneVolume = ({ name }) => (
  <>
    <Head title={name} above={<a href="#/backups">Backups</a>} />
    {may("volume.operations") && <Operations concerns={(volume) => volume === name} />}
    <Snapshots name={name} />
  </>
);

export function Backups({ name, tab }) {
  if (!name) return <AllBackups />;
  const volume = decodeURIComponent(name);
  return tab ? <BackupFiles name={volume} place={decodeURIComponent(tab)} /> : <OneVolume name={volume} />;
}
