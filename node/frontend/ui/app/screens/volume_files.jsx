// SPDX-License-Identifier: Apache-2.0
// One directory of a volume as it is now, from which a file can be downloaded.
import { call } from "../api.js";
import { may, useLoad } from "../cluster.js";
import { downloadFromVolume } from "../download.js";
import { Head } from "../widgets.jsx";
import { Directory, Download } from "./files.jsx";

const LIST_EVERY_MS = 300000; // files change without the cluster's state, and the user can refresh

/** The address of the directory `parts`. Its last segment is the `place` of VolumeFiles. */
const linkOf = (volume, node, parts = []) =>
  `#/volumes/${encodeURIComponent(volume)}/${encodeURIComponent([node, ...parts].join("/"))}`;

export const BrowseVolume = ({ name, node }) =>
  may("volume.files") && (
    <a class="button" href={linkOf(name, node)} aria-label={`Browse ${name} on ${node}`}>
      Browse
    </a>
  );

async function listFiles(request) {
  try {
    return await call("volume.files", request);
  } catch (error) {
    if (error.reason === "unknown_method")
      error.message = `Node ${request.node} runs an older version. Upgrade it to browse its volumes.`;
    throw error;
  }
}

function VolumeDirectory({ volume, node, parts }) {
  const requestFor = (...more) => ({ node, volume, path: [...parts, ...more].join("/") });
  const list = useLoad(() => listFiles(requestFor()), "files", LIST_EVERY_MS);
  return (
    <Directory
      list={list}
      about={() => `The current files on ${node}.`}
      linkTo={(name) => linkOf(volume, node, [...parts, name])}
      buttons={(file) => (
        <Download verb="volume.read" file={file} download={(how) => downloadFromVolume(requestFor(file.name), how)} />
      )}
    >
      <button onClick={list.reload}>Refresh</button>
    </Directory>
  );
}

export function VolumeFiles({ volume, place }) {
  const [node, ...parts] = place.split("/");
  const titles = [volume, ...parts];
  const above = [
    <a href="#/volumes">Volumes</a>,
    ...titles.slice(0, -1).map((title, i) => <a href={linkOf(volume, node, parts.slice(0, i))}>{title}</a>),
  ];
  return (
    <div class="file-browser">
      <Head title={titles.at(-1)} above={above} />
      <VolumeDirectory key={place} {...{ volume, node, parts }} />
    </div>
  );
}
