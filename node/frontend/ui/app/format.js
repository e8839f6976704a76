// SPDX-License-Identifier: Apache-2.0
// Numbers, times and states in words.

export const count = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;
export const sum = (items, of) => items.reduce((total, item) => total + of(item), 0);
export const byName = new Intl.Collator("en", { numeric: true }).compare;
export const cores = (micro) => `${+(micro / 10000).toFixed(micro < 10000 ? 2 : micro < 100000 ? 1 : 0)}%`;
export const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" }).format;
export const moment = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23" })
  .format;

export function bytes(n) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(n, 1)) / 10));
  const value = n / 1024 ** power;
  return `${+value.toFixed(value < 100 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export function span(ms) {
  const s = Math.max(0, Math.floor(ms / 1000));
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min`;
  return s < 172800 ? `${Math.floor(s / 3600)} h` : `${Math.floor(s / 86400)} days`;
}

/** The host name in `text`, which people paste from the address bar. */
export function plainHost(text = "") {
  const host = text
    .trim()
    .toLowerCase()
    .replace(/^https?:\/\/|\/$/g, "");
  // The address bar shows "müller.test" for a name that DNS knows in its xn-- form.
  const isInternational = /[^ -~]/.test(host) && !/[\s/\\:@?#]/.test(host) && URL.canParse?.(`https://${host}`);
  return isInternational ? new URL(`https://${host}`).hostname : host;
}

/** True when each word of `filter` is in one of `texts`. */
export function matches(filter, ...texts) {
  const all = texts.join(" ").toLowerCase();
  return filter
    .toLowerCase()
    .split(" ")
    .every((word) => all.includes(word));
}

// The worst first. Any other state is on its way somewhere.
const TONES = {
  bad: [
    "failed",
    "failing",
    "unhealthy",
    "down",
    "broken",
    "damaged",
    "unreachable",
    "remove",
    "error",
    "unauthorized",
    "held",
    "dangerous",
  ],
  warn: [
    "waiting",
    "waits",
    "wait",
    "pending",
    "paused",
    "pause",
    "drain",
    "warning",
    "degraded",
    "overdue",
    "backup-risk",
    "unsuitable",
    "retrying",
    "lost",
    "rollback paused",
    "rolled back",
  ],
  busy: [],
  good: ["running", "healthy", "up", "well", "succeeded", "done", "create", "serving", "ok", "deployed"],
  idle: [
    "complete",
    "scheduled",
    "stopped",
    "sleeping",
    "no tasks",
    "ended",
    "canceled",
    "skipped",
    "replaced",
    "note",
    "keep",
    "leave",
    "mount",
    "backup",
    "serve",
    "reuse",
    "off",
    "standby",
    "expired",
    "empty",
  ],
};
export const tone = (state) => Object.keys(TONES).find((t) => TONES[t].includes(state)) ?? "busy";
export const rank = (state) => Object.keys(TONES).indexOf(tone(state));

/** A service that is out of order is never shown in a milder color, whatever it waits for. */
export function serviceState({ condition, severity, sleeping, healthy, replicas }) {
  if (severity === "broken" && tone(condition) !== "bad") return "broken";
  if (condition === "running" && replicas === 0) return "no tasks";
  return condition === "running" && sleeping > 0 && sleeping === healthy ? "sleeping" : condition;
}

export function taskState(task) {
  if (["complete", "failed", "ended"].includes(task.state)) return task.state;
  if (task.away) return "unreachable";
  if (task.desired === "end") return "stopping";
  if (task.sleeping) return "sleeping";
  if (task.failing && task.health !== "unhealthy") return "failing";
  return task.state === "running" && task.health !== "none" ? task.health : task.state;
}
