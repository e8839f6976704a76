// SPDX-License-Identifier: Apache-2.0
// Finds and changes single values in the text of an env file. cli/compose/compose_variables.c is the real reader.
import { escaped } from "./template.js";
import { lineEndOf, lineStart, nextLine, refuse, splice } from "./text.js";

const NAME = /[ \t\u00a0\ufeff]*(?:export[ \t]+)?(?:([^#\s=][^\s=]*)[ \t]*=|([^#\s=:][^\s=:]*)[ \t]*(:)?)/y;
const VALUE =
  /([ \t]*)("(?:\\[^]|[^"\\])*"|'(?:\\'(?![ \t]*(?:#|\r?\n|$))|[^'])*'|[^\n]*?(?=[ \t\r]*(?:\n|$|(?<=[ \t])#)))/y;
const RAW = /[ \t\ufeff]*([^#=\s][^=\r\n]*)(?:=([^\r\n]*))?/y;
const UNESCAPED = { n: "\n", r: "\r", t: "\t", "\\": "\\", '"': '"', $: "$$" };
const ESCAPED = { "\\": "\\\\", '"': '\\"', $: "\\$", "\n": "\\n", "\r": "\\r" };

const matchAt = (pattern, text, at) => ((pattern.lastIndex = at), pattern.exec(text));

function templateOf(source) {
  if (source[0] === "'") return escaped(source.slice(1, -1).replaceAll("\\'", "'"));
  return source[0] === '"' ? source.slice(1, -1).replace(/\\([^])/g, (all, c) => UNESCAPED[c] ?? all) : source;
}

function entryAt(text, at, raw) {
  const found = matchAt(raw ? RAW : NAME, text, at);
  if (!found) return null;
  const end = at + found[0].length;
  if (raw) {
    const [, name, value] = found;
    return {
      name,
      at,
      start: end - (value ?? "").length,
      end,
      raw,
      template: value === undefined ? null : escaped(value),
    };
  }
  const name = found[1] ?? found[2];
  if (!found[1] && !found[3]) return { name, at, start: end, end, template: null };
  const [, gap, source] = matchAt(VALUE, text, end);
  const start = source ? end + gap.length : end;
  return { name, at, start, end: start + source.length, template: templateOf(source) };
}

/**
 * The variables of `text`, as `{name, template, start, end}`. The template is the value with Compose's `${NAME}` and
 * `$$` still in it, or null for a bare name. `raw` is the format of that name.
 */
export function envEntries(text, raw = false) {
  const entries = [];
  for (let at = 0; at < text.length;) {
    const entry = entryAt(text, at, raw);
    if (entry) entries.push(entry);
    at = nextLine(text, entry?.end ?? at);
  }
  return entries;
}

/** `value` as an env file has to write it, within the quotes `quote` if they can hold it. */
export function envValue(value, quote = "") {
  if (quote === "'" && !/['\\\r\n]/.test(value)) return `'${value}'`;
  if (quote !== '"' && !/^\s|\s$|["'#$\\\r\n]/.test(value)) return value;
  return `"${value.replace(/[\\"$\r\n]/g, (c) => ESCAPED[c])}"`;
}

/** `text` in which `entry` has `value`. */
export function envReplace(text, { name, start, end, raw, template }, value) {
  if (raw && /[\r\n]/.test(value)) refuse(`${name} is in an env file of the format “raw”, which has no line breaks.`);
  const source = raw ? value : envValue(value, text[start]);
  return splice(text, start, end, (template === null ? "=" : "") + source);
}

export const envRemove = (text, { at, end }) => splice(text, lineStart(text, at), nextLine(text, end), "");

/** `text` in which the last line for `name`, or else a new one, has `value`. */
export function envSet(text, name, value) {
  const entry = envEntries(text).findLast((e) => e.name === name);
  if (entry) return envReplace(text, entry, value);
  const eol = lineEndOf(text);
  return `${text}${/(^\ufeff?|\n)$/.test(text) ? "" : eol}${name}=${envValue(value)}${eol}`;
}
