// SPDX-License-Identifier: Apache-2.0
// The backups of one volume, or of all volumes of an app.
import { Action } from "../actions.jsx";
import { call } from "../api.js";
import { may, useLoad } from "../cluster.js";
import { bytes, moment } from "../format.js";
import { Ago, Card, Loaded, Table } from "../widgets.jsx";
import { filesLink } from "./backup_files.jsx";
import { RESTIC_MS } from "./backup_target.jsx";
import { RestoreDialog } from "./restore.jsx";

const RELIST_MS = 300000; // listing runs restic against the target

function Buttons({ snapshot }) {
  const subject = `${snapshot.name} from ${snapshot.id.slice(0, 8)}`;
  return (
    <div class="buttons">
      {may("offsite.files") && (
        <a class="button" href={filesLink(snapshot)} aria-label={`Browse ${subject}`}>
          Browse
        </a>
      )}
      <Action
        as={RestoreDialog}
        verb="offsite.restore"
        label="Restore"
        title={`Restore ${snapshot.name}`}
        volume={snapshot.name}
        {...{ subject, snapshot }}
      />
    </div>
  );
}

/** `name` is a volume or a stack. A change of `newest` loads the list again, and `concerns(volume)` filters it. */
export function Snapshots({ name, newest = "", concerns = () => true }) {
  const list = useLoad(() => call("offsite.snapshots", { name }, { timeout: RESTIC_MS }), name + newest, RELIST_MS);
  return (
    <Card title="Backups" beside={<button onClick={list.reload}>Refresh</button>}>
      <Loaded from={list}>
        {({ snapshots }) => (
          <Table
            kind="stacked"
            rows={snapshots.filter((s) => concerns(s.name))}
            id={(s) => `${s.target} ${s.id}`}
            empty="There are no backups yet."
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
              may("offsite.restore") && ["", (s) => <Buttons snapshot={s} />, "actions"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
