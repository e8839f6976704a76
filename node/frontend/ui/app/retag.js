// SPDX-License-Identifier: Apache-2.0
// Changes the tag of one service's image in the text of a Compose file, and nothing else.

/** `image` with another tag. The port of a registry is not a tag. */
export const withTag = (image, tag) => `${image.replace(/:[^:/]*$/, "")}:${tag}`;

const escaped = (text) => text.replace(/[^\w]/g, "\\$&");
const indentOf = (line) => line.search(/\S/);

/** `[start, end]` of the lines of the least indented `key` within `[from, to]`, or null. */
function blockOf(lines, [from, to], key) {
  const keys = lines.map((line, i) => i).filter((i) => i >= from && i < to && /^\s*[^\s#]/.test(lines[i]));
  const depth = Math.min(...keys.map((i) => indentOf(lines[i])));
  const siblings = keys.filter((i) => indentOf(lines[i]) === depth);
  const at = siblings.findIndex((i) => new RegExp(`^\\s*(["']?)${escaped(key)}\\1\\s*:`).test(lines[i]));
  return at < 0 ? null : [siblings[at], siblings[at + 1] ?? to];
}

/** The new text, or null unless `service` itself names `image` once: it may come from a variable or an anchor. */
export function retag(text, service, image, tag) {
  const lines = text.split("\n");
  const services = blockOf(lines, [0, lines.length], "services");
  const own = services && blockOf(lines, [services[0] + 1, services[1]], service);
  if (!own) return null;
  const pattern = new RegExp(`^((?:[^#]*[\\s{,])?image:\\s*["']?)${escaped(image)}(?=["'\\s,}]|$)`);
  const found = lines.map((line, i) => i).filter((i) => i >= own[0] && i < own[1] && pattern.test(lines[i]));
  if (found.length !== 1) return null;
  lines[found[0]] = lines[found[0]].replace(pattern, (_, before) => before + withTag(image, tag));
  return lines.join("\n");
}
