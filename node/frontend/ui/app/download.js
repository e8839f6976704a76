// SPDX-License-Identifier: Apache-2.0
// Saves one file of a backup or a volume among the browser's downloads.
import { call, fromHex } from "./api.js";
import { bytes } from "./format.js";

// A link cannot carry the token, so the whole file passes through this tab's memory.
export const DOWNLOAD_MAX = 256 << 20;
const KEEP_MS = 60000; // for the browser to begin saving

export function save(name, pieces) {
  // With this type, no browser shows the file as a page of our origin, whatever it contains.
  const href = URL.createObjectURL(new Blob(pieces, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEEP_MS);
}

function checkSize(size, advice) {
  if (size > DOWNLOAD_MAX)
    throw new Error(`This file has ${bytes(size)}, and the browser can download up to ${bytes(DOWNLOAD_MAX)}. ${advice}`);
}

/** Saves nothing unless the file is complete. `onProgress` gets the bytes so far and in all, and `signal` ends it. */
export async function downloadFromBackup(request, { timeout, signal, onProgress }) {
  const { id, size_bytes } = await call("offsite.download", request, { timeout });
  const pieces = [];
  let offset = 0;
  try {
    checkSize(size_bytes, "Restore it in place, or use 'wherry backup get'.");
    for (let end = false; !end && offset <= size_bytes;) {
      const piece = await call("offsite.read", { id, offset });
      signal.throwIfAborted();
      pieces.push(fromHex(piece.data));
      onProgress((offset += pieces.at(-1).length), size_bytes);
      end = piece.end;
    }
    if (offset !== size_bytes) throw new Error("The download is incomplete. Try again.");
  } catch (error) {
    call("offsite.read", { id, close: true }).catch(() => {}); // a node serves only a few at a time
    throw error;
  }
  save(request.path.split("/").at(-1), pieces);
}

/** The same for a file that may be in use. It ends at the size that it had at first. Resolves to `{changed}`. */
export async function downloadFromVolume(request, { signal, onProgress }) {
  let piece = await call("volume.read", request);
  const { size_bytes, stamp } = piece;
  checkSize(size_bytes, "Use 'wherry cp' or 'wherry volume export'.");
  const pieces = [];
  for (let offset = 0; ; piece = await call("volume.read", { ...request, offset, stamp })) {
    signal.throwIfAborted();
    pieces.push(fromHex(piece.data).subarray(0, size_bytes - offset));
    onProgress((offset += pieces.at(-1).length), size_bytes);
    if (offset === size_bytes) break;
    if (!piece.data) throw new Error("The file became shorter while it was read. Try again.");
  }
  save(request.path.split("/").at(-1), pieces);
  return { changed: piece.changed };
}
