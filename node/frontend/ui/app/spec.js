// SPDX-License-Identifier: Apache-2.0
// A service's spec as lines of `{field, key, value}`, to read and to compare.
import { bytes, moment } from "./format.js";

// JSON names the value of an enum even where the file gave none.
const DEFAULTS = new Set([
  "restart.condition any",
  "health.probe command",
  "health.on_unhealthy restart",
  "mode replicated",
  "update.failure pause",
  "update.order stop-first",
  "rollback.failure pause",
  "rollback.order stop-first",
  "pull_policy missing",
  "job.concurrency forbid",
  "endpoint_mode default",
  "auto_update.only digest",
  "health.image_check unset",
  "init default",
  "docker default",
  "sleep.mode freeze",
]);
const COMMANDS = new Set(["command", "entrypoint", "health.test"]);

function pairs(key, value) {
  if (!value || value.length === 0 || DEFAULTS.has(`${key} ${value}`) || key.endsWith("_set")) return [];
  if (COMMANDS.has(key)) return [[key, JSON.stringify(value)]];
  if (Array.isArray(value)) return value.map((item) => [key, inOneLine(item)]);
  if (typeof value === "object") return Object.entries(value).flatMap(([k, v]) => pairs(key ? `${key}.${k}` : k, v));
  if (key.endsWith(".at_ms")) return [[key.slice(0, -3), moment(value)]];
  if (key.endsWith("_ms") && value > 0) return [[key.slice(0, -3), `${value / 1000} s`]];
  if (key.endsWith("_bytes") && value > 0) return [[key.slice(0, -6), bytes(value)]];
  return [[key, String(value)]];
}

function inOneLine(item) {
  if (typeof item !== "object") return item;
  if ("key" in item) return `${item.key}${item.negated ? "!=" : "="}${item.value}`;
  return pairs("", item)
    .map((pair) => pair.join(" "))
    .join(", ");
}

export function specLines({ options, ...spec } = {}) {
  return [...Object.entries(spec), ...Object.entries(options ?? {})].flatMap(([field, all]) =>
    pairs(field, all).map(([key, value]) => ({ field, key, value })),
  );
}

/** `line` without the value of an environment variable, which may be a password. */
export const masked = (line) =>
  line.key === "environment" ? { ...line, value: line.value.replace(/=.*/s, "=••••") } : line;

/** The lines that only one of the two has, each with its `sign`. */
export function specDiff(before, after) {
  const text = (line) => `${line.key} ${line.value}`;
  const only = (spec, other, sign) => {
    const known = new Set(specLines(other).map(text));
    return specLines(spec)
      .filter((line) => !known.has(text(line)))
      .map((line) => ({ ...line, sign }));
  };
  return [...only(before, after, "-"), ...only(after, before, "+")].sort((a, b) => a.key.localeCompare(b.key));
}
