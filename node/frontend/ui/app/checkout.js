// SPDX-License-Identifier: Apache-2.0
// The files of a recorded deploy, laid out as `wherry checkout` writes them (cli/template/checkout.c).
import { call, fromHex } from "./api.js";
import { decode, encode } from "./draft.js";
import { envEntries, envSet } from "./edit/env_file.js";
import { escaped } from "./edit/template.js";
import { loadLibrary } from "./lazy.jsx";

/** Whoever deployed the stack chose these names, so none may lead out of the directory. */
function placeOf(name) {
  const path = name.split(/[/\\]/).filter((part) => !/^\.{0,2}$/.test(part));
  return name === "-" ? "compose.yaml" : [...(name.startsWith("/") ? ["outside"] : []), ...path].join("/");
}

/** `{files, warnings}`, where `files` maps paths to their content in hexadecimal. They may hold passwords. */
export async function checkOut(stack, number) {
  const { files, variables, warnings } = await call("stack.files", { name: stack, number });
  const placed = new Map(files.map(({ name, data }) => [placeOf(name), data]));
  const stored = decode(placed.get(".env") ?? "");
  const known = new Map(envEntries(stored).map((entry) => [entry.name, entry.template]));
  const others = variables.filter(({ key, value }) => known.get(key) !== escaped(value));
  if (others.length)
    placed.set(".env", encode(others.reduce((text, { key, value }) => envSet(text, key, value), stored)));
  return { files: placed, warnings };
}

export async function downloadZip(name, files) {
  const { zipSync } = await loadLibrary("zip");
  const zip = zipSync(Object.fromEntries([...files].map(([path, data]) => [`${name}/${path}`, fromHex(data)])));
  const href = URL.createObjectURL(new Blob([zip], { type: "application/zip" }));
  Object.assign(document.createElement("a"), { href, download: `${name}.zip` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}
