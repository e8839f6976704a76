// SPDX-License-Identifier: Apache-2.0
// Restores: the dialogs that begin and undo one, and the list of recent restores and moves.
import { useState } from "preact/hooks";
import { Action, Dialog } from "../actions.jsx";
import { useCall, usePlan } from "../cluster.js";
import { Field } from "../form.jsx";
import { moment } from "../format.js";
import { Ago, Card, Loaded, State, Table, Words } from "../widgets.jsx";
import { RESTIC_MS } from "./backup_target.jsx";
import { ActionButton } from "./findings.jsx";

const SLOW = { timeout: RESTIC_MS };

function Plan({ restore: { name, path, backup, service, no_other_data }, home, node }) {
  const time = moment(backup.time_ms);
  return (
    <>
      <p>
        Restores <b>{path || name}</b>
        {path && ` in ${name}`}
        {node && ` on ${node}`} as it was on {time}.{" "}
        {service && `${service} loads the database dump, while the rest of its app is stopped. `}
        {!no_other_data && "Services that use the volume stop for a moment. The files that it replaces are kept."}
      </p>
      {no_other_data && home?.node && (
        <p class="notice bad">
          Whatever was written on {home.node} after {time} is not in this backup, and your app goes on without it.
        </p>
      )}
    </>
  );
}

/** Restores `volume`, or only its `path`, from `snapshot`. Without a snapshot, the user chooses one. */
export function RestoreDialog({ subject, volume = subject, snapshot, path = "", ...props }) {
  const located = usePlan("volume.locate", { volume });
  const all = usePlan("offsite.snapshots", !snapshot && { name: volume }, SLOW).data?.snapshots ?? [];
  const choices = all.filter((s) => s.name === volume);
  const [chosenId, setChosenId] = useState("");
  const [chosenNode, setChosenNode] = useState("");
  const home = located.data?.volumes[0];
  const isLost = ["node down", "node gone"].includes(home?.status);
  const node = isLost ? chosenNode || located.data.nodes[0] : "";
  const { target, id } = snapshot ?? choices.find((s) => s.id === chosenId) ?? {};
  const wanted = { volume, path, node, backup: { target, snapshot: id } };
  const plan = usePlan("offsite.restore", located.data && { ...wanted, dry_run: true }, SLOW);
  // What runs is the backup that was shown, even if a newer one has been made since.
  const shown = plan.data?.backup;
  return (
    <Dialog
      {...props}
      form
      danger
      typed={!path}
      subject={volume}
      request={{ ...wanted, backup: { target: shown?.target, snapshot: shown?.snapshot } }}
      ready={!!shown}
      timeout={RESTIC_MS}
      progress="Reading the backup…"
    >
      {!snapshot && (
        <Field
          label="Backup"
          value={chosenId}
          set={setChosenId}
          options={[["", "The newest"], ...choices.map((s) => [s.id, `${moment(s.at_ms)}, ${s.target}`])]}
        />
      )}
      {isLost && (
        <Field
          label="Node"
          hint={`The volume is on ${home.node}, which is ${home.status === "node down" ? "down" : "not in the cluster"}.`}
          value={node}
          set={setChosenNode}
          options={located.data.nodes.map((name) => [name, name])}
        />
      )}
      <Loaded from={located.error ? located : plan}>
        {({ restores }) => <Plan restore={restores[0]} home={home} node={node || home?.node} />}
      </Loaded>
    </Dialog>
  );
}

/** Copies the old data `kept` on `node` back into the volume that it came from. */
export function BringBackDialog({ kept, node, ...props }) {
  const found = usePlan("volume.inspect", { node, volume: kept });
  const { volume, entry, since_ms } = found.data?.volumes[0]?.old ?? {};
  return (
    <Dialog
      {...props}
      form
      danger
      typed={!!volume && !entry}
      subject={volume ?? props.subject}
      ready={!!volume}
      request={{ node, volume, entry, old_data: kept, force: true }}
    >
      <Loaded from={found}>
        {() =>
          volume ? (
            <p>
              Returns <b>{entry || volume}</b>
              {entry && ` in ${volume}`} to what it was on {moment(since_ms)}. Services that use the volume stop for a
              moment. The files that it replaces are kept.
            </p>
          ) : (
            <p>The service of this data was removed. Deploy it again first.</p>
          )
        }
      </Loaded>
    </Dialog>
  );
}

function origin({ origin, backup, from_node, node, source }) {
  if (origin === "backup") return `from ${moment(backup.time_ms)}`;
  return origin === "move" ? `from ${from_node} to ${node}` : source && `from ${source}`;
}

function OperationButton({ name, phase, kept, node, origin }) {
  if (!["done", "failed"].includes(phase)) return <ActionButton kind="cancel-restore" volume={name} />;
  const subject = `the restore of ${name}`;
  return (
    phase === "done" &&
    origin !== "move" &&
    kept && (
      <Action
        as={BringBackDialog}
        verb="volume.replace"
        label="Undo"
        title={`Undo ${subject}`}
        {...{ subject, kept, node }}
      />
    )
  );
}

/** The recent restores and moves of the volumes whose names `concerns` accepts. */
export function Operations({ concerns = () => true }) {
  const { data } = useCall("volume.operations");
  const rows = (data?.restores ?? []).filter((r) => concerns(r.name)).sort((a, b) => b.id - a.id);
  return (
    rows.length > 0 && (
      <Card title="Restores and moves">
        <Table
          kind="stacked"
          rows={rows}
          id={(r) => `${r.id} ${r.name}`}
          columns={[
            [
              "Volume",
              (r) => (
                <>
                  <b>{r.name}</b> {r.path} {origin(r)}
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
            ["", (r) => <OperationButton {...r} />, "actions"],
          ]}
        />
      </Card>
    )
  );
}
