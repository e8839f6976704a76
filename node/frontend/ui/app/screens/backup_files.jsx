// SPDX-License-Identifier: Apache-2.0
// One directory of a backup, from which a file can be downloaded or put back.
import { Action } from "../actions.jsx";
import { may, usePlan } from "../cluster.js";
import { downloadFromBackup } from "../download.js";
import { moment } from "../format.js";
import { Head } from "../widgets.jsx";
import { RESTIC_MS } from "./backup_target.jsx";
import { Directory, Download } from "./files.jsx";
import { Operations, RestoreDialog } from "./restore.jsx";

/** The address of the directory `parts` in a snapshot. Its last segment is the `place` of BackupFiles. */
export const filesLink = ({ name, target, id }, parts = []) =>
  `#/backups/${encodeURIComponent(name)}/${encodeURIComponent([target, id, ...parts].join("/"))}`;

function Buttons({ snapshot, file, path }) {
  const { name: volume, target, id } = snapshot;
  const request = { volume, path, backup: { target, snapshot: id } };
  return (
    <>
      <Download
        verb="offsite.download"
        file={file}
        download={(how) => downloadFromBackup(request, { ...how, timeout: RESTIC_MS })}
      />
      <Action
        as={RestoreDialog}
        verb="offsite.restore"
        label="Restore"
        subject={file.name}
        title={`Restore ${file.name}`}
        {...{ volume, snapshot, path }}
      />
    </>
  );
}

function BackupDirectory({ snapshot, parts }) {
  const { name: volume, target, id } = snapshot;
  const request = { volume, path: parts.join("/"), backup: { target, snapshot: id } };
  return (
    <Directory
      list={usePlan("offsite.files", request, { timeout: RESTIC_MS })}
      about={({ backup }) => `Backup of ${moment(backup.time_ms)}.`}
      linkTo={(name) => filesLink(snapshot, [...parts, name])}
      buttons={(file) => <Buttons {...{ snapshot, file }} path={[...parts, file.name].join("/")} />}
    />
  );
}

export function BackupFiles({ name, place }) {
  const [target, id = "", ...parts] = place.split("/");
  const snapshot = { name, target, id };
  const titles = [`Backup ${id.slice(0, 8)}`, ...parts];
  const above = [
    <a href="#/backups">Backups</a>,
    <a href={`#/backups/${encodeURIComponent(name)}`}>{name}</a>,
    ...titles.slice(0, -1).map((title, i) => <a href={filesLink(snapshot, parts.slice(0, i))}>{title}</a>),
  ];
  return (
    <div class="file-browser">
      <Head title={titles.at(-1)} above={above} />
      {may("volume.operations") && <Operations concerns={(volume) => volume === name} />}
      <BackupDirectory key={place} {...{ snapshot, parts }} />
    </div>
  );
}
