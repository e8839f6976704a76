// SPDX-License-Identifier: Apache-2.0
// The backups of one volume, and restores from them.
import { Action, Dialog } from "../actions.jsx";
import { call } from "../api.js";
import { cluster, may, useCall, useLoad } from "../cluster.js";
import { Field, More, useFields } from "../form.jsx";
import { bytes, moment } from "../format.js";
import { Ago, Card, Head, Loaded, State, Table, Words } from "../widgets.jsx";
import { RESTIC_MS } from "./backup_target.jsx";

const RELIST_MS = 300000; // listing runs restic against the target

function RestoreForm({ snapshot, ...props }) {
  const [v, bind] = useFields({});
  const nodes = cluster.nodes.filter((n) => n.status === "up" && n.role !== "witness");
  const request = {
    volume: snapshot.name,
    backup: { target: snapshot.target, snapshot: snapshot.id },
    path: v.path?.trim(),
    node: v.node,
  };
  return (
    <Dialog
      {...props}
      form
      danger
      typed
      subject={snapshot.name}
      request={request}
      timeout={RESTIC_MS}
      progress="Reading the backup…"
    >
      <p>
        Replaces the data with the backup of {moment(snapshot.at_ms)}. Services that use it stop for a moment, and for a
        database dump so does the rest of the stack. The current files are kept in a new volume.
      </p>
      <More>
        <Field label="Only this file or directory" {...bind("path")} />
        <Field
          label="Node"
          hint="Choose one if the volume's own node is down or was removed."
          options={[["", "The volume's own"], ...nodes.map((n) => [n.name, n.name])]}
          {...bind("node")}
        />
      </More>
    </Dialog>
  );
}

/** Recent restores: all, or those of `name`. */
export function Restores({ name }) {
  const { data } = useCall("offsite.restores");
  const rows = (data?.restores ?? []).filter((r) => !name || r.name === name).sort((a, b) => b.id - a.id);
  return (
    rows.length > 0 && (
      <Card title="Restores">
        <Table
          kind="stacked"
          rows={rows}
          id={(r) => r.id}
          columns={[
            [
              "Restore",
              (r) => (
                <>
                  <b>{r.name}</b> {r.path} from {moment(r.backup.time_ms)}
                  <small>
                    <Words text={r.error || (r.phase === "done" ? r.note : r.status)} />
                  </small>
                  {r.kept && (
                    <small>
                      The old files are in volume {r.kept} on {r.node}.
                    </small>
                  )}
                </>
              ),
            ],
            ["State", (r) => <State is={r.phase} />, "tight"],
            ["Started", (r) => <Ago ms={r.created_ms} />, "tight"],
            [
              "",
              (r) =>
                !["done", "failed"].includes(r.phase) && (
                  <Action
                    verb="offsite.cancel"
                    label="Abort"
                    subject={`the restore of ${r.name}`}
                    request={{ name: r.name }}
                  >
                    Stops the restore, and puts the old files back.
                  </Action>
                ),
              "actions",
            ],
          ]}
        />
      </Card>
    )
  );
}

export function Snapshots({ name }) {
  const list = useLoad(() => call("offsite.snapshots", { name }, { timeout: RESTIC_MS }), name, RELIST_MS);
  return (
    <>
      <Head title={name} above={<a href="#/backups">Backups</a>}>
        <button onClick={list.reload}>Refresh</button>
      </Head>
      {may("offsite.restores") && <Restores name={name} />}
      <Card>
        <Loaded from={list}>
          {({ snapshots }) => (
            <Table
              kind="stacked"
              rows={snapshots}
              id={(s) => `${s.target} ${s.id}`}
              empty={`There are no backups of ${name}.`}
              columns={[
                [
                  "Backup",
                  (s) => (
                    <>
                      <b>{moment(s.at_ms)}</b>
                      <small>
                        {s.name !== name && `${s.name} · `}
                        {s.id.slice(0, 8)} · <Ago ms={s.at_ms} />
                      </small>
                    </>
                  ),
                ],
                ["Target", (s) => s.target, "labeled"],
                ["Method", (s) => s.method, "labeled"],
                ["Size", (s) => (s.bytes ? bytes(s.bytes) : "–"), "labeled"],
                [
                  "",
                  (s) => (
                    <Action
                      as={RestoreForm}
                      verb="offsite.restore"
                      label="Restore"
                      subject={`${s.name} from ${s.id.slice(0, 8)}`}
                      title={`Restore ${s.name}`}
                      snapshot={s}
                    />
                  ),
                  "actions",
                ],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}
