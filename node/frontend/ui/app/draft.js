// SPDX-License-Identifier: Apache-2.0
// A Compose file with what belongs beside it, and its way to the node (node/frontend/ui/compose_upload.h).
import { call, fromHex, post, toHex } from "./api.js";
import { envValue } from "./edit/env_file.js";

const BODY_MAX = 1 << 20; // of a request; files travel in hexadecimal
const TOO_LARGE = "The files are too large for the web UI (limit 500 kB in total). Use 'wherry deploy' instead.";
// The first of these that is there counts, as in cli/compose/compose.c.
const COMPOSE = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];
const mainOf = (files) => COMPOSE.find((name) => files.some(([path]) => path === name));

export const decode = (hex) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(fromHex(hex));
export const encode = (text) => toHex(new TextEncoder().encode(text));
/** The text of a file, or null if it is not UTF-8. */
export const textIn = (hex) => (encode(decode(hex)) === hex ? decode(hex) : null);

const baseOf = ({ text = "", files = [], revision = 0 }) => JSON.stringify([text, files, revision]);

/**
 * What the cluster has kept of `stack`, unless this tab has a draft that began from those same files (`base`).
 * `missing` names the files of the last deploy that were not kept. If the command line deployed the stack, `stored`
 * is the reply of compose.inspect, and `env`, `values` and `files` are changes to what the cluster keeps.
 */
export async function loadDraft(stack = "") {
  const source = stack ? await call("compose.inspect", { name: stack }) : {};
  const { text = "", files = [], missing = [], project, problem } = source;
  const stored = source.revision ? source : null;
  const base = baseOf(source);
  const env = decode(files.find((f) => f.name === ".env")?.data ?? "");
  const draft = JSON.parse(sessionStorage.getItem(`draft ${stack}`));
  const kept = stored ? { text, env: "", files: [] } : { text, env, files: files.filter((f) => f.name !== ".env") };
  return { ...kept, stack, ...(draft?.base === base && draft), base, missing, project, problem, stored };
}

/** The variables and the other text files of a stack from the command line. They may be secrets. */
export async function loadPrivate(stack, stored) {
  const { files, variables } = await call("stack.files", { name: stack });
  return {
    files: files.filter((f) => stored.kept_files.includes(f.name) && textIn(f.data) !== null),
    values: Object.fromEntries(variables.map(({ key, value }) => [key, value])),
  };
}

/** Drafts may hold passwords, so they last only as long as the tab. */
export function saveDraft(stack = "", { text, env, values, files, base, pull, stack: named }) {
  try {
    sessionStorage.setItem(`draft ${stack}`, JSON.stringify({ text, env, values, files, base, pull, stack: named }));
  } catch {
    // The storage is full. The draft is still on the screen.
  }
}

export const dropDraft = (stack = "") => sessionStorage.removeItem(`draft ${stack}`);

/** After a deploy. The tab holds on to whatever the cluster has not kept, such as files that are too large. */
export async function keepRest(stack, draft) {
  if (draft.stored) return;
  const kept = await post("v1/compose.inspect", { name: stack }).catch(() => null);
  if (kept?.text === draft.text && !kept.missing.length) dropDraft(stack);
  else saveDraft(stack, { ...draft, stack, pull: false, base: baseOf(kept ?? { text: draft.text }) });
}

async function walk(entry, path, found) {
  if (found.length > 1000) throw new Error(TOO_LARGE);
  if (entry.isFile) return found.push([path, await new Promise((...ends) => entry.file(...ends))]);
  const reader = entry.createReader();
  for (let some; (some = await new Promise((...ends) => reader.readEntries(...ends))).length;)
    for (const inner of some) if (inner.name !== ".git") await walk(inner, `${path}/${inner.name}`, found);
}

/** `[[path, File]]` of dropped files and folders. */
export async function droppedFiles({ items, files }) {
  const entries = [...items].map((item) => item.webkitGetAsEntry()).filter(Boolean);
  const found = entries.length ? [] : [...files].map((file) => [file.name, file]);
  for (const entry of entries) await walk(entry, entry.name, found);
  return found;
}

async function textOf(file) {
  const data = new Uint8Array(await file.arrayBuffer());
  return new TextDecoder({ 255: "utf-16le", 254: "utf-16be" }[data[0]] ?? "utf-8")
    .decode(data)
    .replaceAll("\r\n", "\n");
}

/** The words of a Compose file that may be paths inside its directory. */
const pathsIn = (text) =>
  text
    .split(/[\s"',:=[\]{}]+/)
    .map((word) => word.replace(/^\.\//, ""))
    .filter((word) => !/^[/~]|\$|\.\.\//.test(word));

/** A file picker gives no directory, so a bare name stands for the only kept file, or path in `text`, that has it. */
function fullPath({ stored, text }, name) {
  if (stored?.files.some((f) => f.name === name)) return name;
  const named = (paths) => [...new Set(paths)].filter((path) => path.split("/").pop() === name);
  const kept = named(stored?.kept_files ?? []);
  const same = kept.length ? kept : named(pathsIn(text));
  return same.length === 1 ? same[0] : name;
}

/** `draft` with `found` in it. A folder that has a Compose file is the project itself, and names the stack. */
export async function withFiles(draft, found) {
  if (found.reduce((n, [, file]) => n + file.size, 0) > BODY_MAX / 2) throw new Error(TOO_LARGE);
  const top = found[0]?.[0].split("/")[0];
  const inside = found.map(([path, file]) => [path.slice(top.length + 1), file]);
  const isProject = found.every(([path]) => path.startsWith(`${top}/`)) && mainOf(inside);
  const main = draft.stored?.file ?? mainOf(isProject ? inside : found);
  const next = { ...draft, ...(isProject && { files: [], env: "" }) };
  // The Compose file comes first, because it says where the others belong.
  for (const [name, file] of [...(isProject ? inside : found)].sort(([a], [b]) => (b === main) - (a === main))) {
    if (name === main || (found.length === 1 && !draft.text && /\.ya?ml$/.test(name)))
      next.text = await textOf(file);
    else if (name === ".env" && !draft.stored) next.env = await textOf(file);
    else {
      const path = isProject ? name : fullPath(next, name);
      next.files = [
        ...next.files.filter((f) => f.name !== path),
        { name: path, data: toHex(new Uint8Array(await file.arrayBuffer())) },
      ];
    }
  }
  if (isProject && !/^name:/m.test(next.text)) next.stack ||= top.toLowerCase().replace(/[^\w-]/g, "");
  return next;
}

const envLine = ([name, value]) => `${name}=${envValue(value)}\n`;

/** Plan, or deploy the confirmed `plan`. Resolves to the last compose.progress; `onText` gets the output meanwhile. */
export async function send({ env, values = {}, files, base, missing, project, problem, stored, ...draft }, plan, onText) {
  const inputs = stored
    ? { files, variables: Object.entries(values).map(envLine).join("") + env, revision: stored.revision }
    : { files: env ? [...files, { name: ".env", data: encode(env) }] : files };
  const request = { ...draft, ...inputs, deploy: !!plan, planned_index: plan?.index };
  if (new Blob([JSON.stringify(request)]).size > BODY_MAX) throw new Error(TOO_LARGE);
  const { job } = await call("compose.start", request);
  for (;;) {
    const progress = await call("compose.progress", { job, wait_ms: 1000 });
    if (progress.done) return progress;
    onText(progress.text);
  }
}
