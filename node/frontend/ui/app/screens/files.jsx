// SPDX-License-Identifier: Apache-2.0
// What the file browsers of backups and of volumes share: the list of one directory, and the download of a file.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { Action, Info } from "../actions.jsx";
import { DOWNLOAD_MAX } from "../download.js";
import { byName, bytes, matches, moment } from "../format.js";
import { Bar, Card, Filter, Loaded, Problem, Table } from "../widgets.jsx";

function DownloadDialog({ label, subject, download, size }) {
  const [{ offset = 0, whole = size, saved, changed, error }, setState] = useState({});
  useEffect(() => {
    const closed = new AbortController();
    download({ signal: closed.signal, onProgress: (offset, whole) => setState({ offset, whole }) }).then(
      (outcome) => setState((state) => ({ ...state, ...outcome, saved: true })),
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
          {changed && (
            <p class="notice warn" role="alert">
              The file changed while it was read, so your copy may be inconsistent.
            </p>
          )}
          <Bar part={offset} whole={whole} />
          <small>
            {bytes(offset)} of {bytes(whole)}
          </small>
        </>
      )}
    </Info>
  );
}

/** `download` is a function of download.js, with its request bound. */
export const Download = ({ file, ...props }) =>
  file.type === "file" && (
    <Action as={DownloadDialog} label="Download" subject={file.name} size={file.size_bytes} {...props} />
  );

const isDirectory = (file) => file.type === "dir";

/**
 * The `files` of the loading `list`. `about(reply)` says whose they are, `linkTo(name)` is the address of a directory,
 * and `buttons(file)` are those of a row. The children stand beside the filter.
 */
export function Directory({ list, about, linkTo, buttons, children }) {
  const [filter, setFilter] = useState("");
  // The link that led here is gone.
  useLayoutEffect(() => document.querySelector("main").focus({ preventScroll: true }), []);
  return (
    <Loaded from={list}>
      {(reply) => (
        <>
          <div class="tools">
            <Filter label="Filter files" value={filter} set={setFilter} />
            {children}
            <small>
              {about(reply)} You can download files of up to {bytes(DOWNLOAD_MAX)}.
            </small>
          </div>
          {reply.cut && (
            <p class="notice warn">
              This directory has more than {reply.files.length} entries. Only that many are listed, and the filter
              searches only those.
            </p>
          )}
          <Card>
            <Table
              kind="stacked files"
              rows={reply.files
                .filter((file) => matches(filter, file.name))
                .sort((a, b) => isDirectory(b) - isDirectory(a) || byName(a.name, b.name))}
              empty={filter ? `No files match “${filter}”.` : "This directory is empty."}
              columns={[
                [
                  "Name",
                  (file) =>
                    isDirectory(file) ? (
                      <a class="name" href={linkTo(file.name)}>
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
                ["", (file) => <div class="buttons">{buttons(file)}</div>, "actions"],
              ]}
            />
          </Card>
        </>
      )}
    </Loaded>
  );
}
