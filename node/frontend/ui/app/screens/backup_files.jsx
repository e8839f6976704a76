// SPDX-License-Identifier: Apache-2.0
// One directory of a backup, from which a file can be downloaded or put back.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Action, Info } from "../actions.jsx";
import { download, DOWNLOAD_MAX } from "../backup_download.js";
import { may, usePlan } from "../cluster.js";
import { byName, bytes, matches, moment } from "../format.js";
import { Bar, Card, Filter, Head, Loaded, Problem, Table } from "../widgets.jsx";
import { RESTIC_MS } from "./backup_target.jsx";
import { Operations, RestoreDialog } from "./restore.jsx";

/** The address of the directory `parts` in a snapshot. Its last segment is the `place` of BackupFiles. */
export const filesLink = ({ name, target, id }, parts = []) =>
  `#/backups/${encodeURIComponent(name)}/${encodeURIComponent([target, id, ...parts].join("/"))}`;

function DownloadDialog({ label, subject, request, size }) {
  const [{ offset = 0, saved, error }, setState] = useState({});
  useEffect(() => {
    const closed = new AbortController();
    download(request, { timeout: RESTIC_MS, signal: closed.signal, onProgress: (offset) => setState({ offset }) }).then(
      () => setState({ saved: true }),
      (error) => setState({ error }),
    );
    return () => closed.abort();
  }, []);
  return (
    <Info title={`${label} ${subject}`}>
      {error ? (
        <Problem error={error} />
      ) : (
        <>
          <p role="status">{saved ? "The file is in your browser's downloads." : "Keep this dialog open."}</p>
          <Bar part={saved ? size : offset} whole={size} />
          <small>
            {bytes(saved ? size : offset)} of {bytes(size)}
          </small>
        </>
      )}
    </Info>
  );
}

function Buttons({ snapshot, file, path }) {
  const { name: volume, target, id } = snapshot;
  return (
    <div class="buttons">
      {file.type === "file" && (
        <Action
          as={DownloadDialog}
          verb="offsite.download"
          label="Download"
          subject={file.name}
          size={file.size_bytes}
          request={{ volume, path, backup: { target, snapshot: id } }}
        />
      )}
      <Action
        as={RestoreDialog}
        verb="offsite.restore"
        label="Restore"
        subject={file.name}
        title={`Restore ${file.name}`}
        {...{ volume, snapshot, path }}
      />
    </div>
  );
}

const isDirectory = (file) => file.type === "dir";

function Directory({ snapshot, parts }) {
  const { name: volume, target, id } = snapshot;
  const [filter, setFilter] = useState("");
  const request = { volume, path: parts.join("/"), backup: { target, snapshot: id } };
  const list = usePlan("offsite.files", request, { timeout: RESTIC_MS });
  // The link that led here is gone.
  useLayoutEffect(() => document.querySelector("main").focus({ preventScroll: true }), []);
  return (
    <Loaded from={list}>
      {({ backup, files }) => (
        <>
          <div class="tools">
            <Filter label="Filter files" value={filter} set={setFilter} />
            <small>
              Backup of {moment(backup.time_ms)}. You can download files of up to {bytes(DOWNLOAD_MAX)}.
            </small>
          </div>
          <Card>
            <Table
              kind="stacked files"
              rows={files
                .filter((file) => matches(filter, file.name))
                .sort((a, b) => isDirectory(b) - isDirectory(a) || byName(a.name, b.name))}
              empty={filter ? `No files match “${filter}”.` : "This directory is empty."}
              columns={[
                [
                  "Name",
                  (file) =>
                    isDirectory(file) ? (
                      <a class="name" href={filesLink(snapshot, [...parts, file.name])}>
                        {file.name}/
                      </a>
                    ) : (
                      file.name
                    ),
                ],
                [
                  "Size",
                  (file) => (file.type === "file" ? bytes(file.size_bytes) : !isDirectory(file) && file.type),
                  "nowrap",
                ],
                ["Modified", (file) => moment(file.modified_ms), "nowrap"],
                ["", (file) => <Buttons {...{ snapshot, file }} path={[...parts, file.name].join("/")} />, "actions"],
              ]}
            />
          </Card>
        </>
      )}
    </Loaded>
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
    <div class="backup-files">
      <Head title={titles.at(-1)} above={above} />
      {may("volume.operations") && <Operations concerns={(volume) => volume === name} />}
      <Directory key={place} {...{ snapshot, parts }} />
    </div>
  );
}
