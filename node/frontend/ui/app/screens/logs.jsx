// SPDX-License-Identifier: Apache-2.0
// The logs of all tasks of the cluster, a stack or a service, as one. The nodes search them by text and time.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call } from "../api.js";
import { askNodes, cluster, useLoad } from "../cluster.js";
import { clock, count, moment } from "../format.js";
import { LogFollower } from "../logfollow.js";
import { Check, Choice, Empty, Filter, Missing, Problem } from "../widgets.jsx";

// Never red, which would read as an error.
const colourOf = (task) => 2 + ([...task.service].reduce((n, c) => n + c.charCodeAt(0), task.slot) % 5);

const isToday = (time) => new Date(time).toDateString() === new Date().toDateString();

const draw = ({ id, time, task, stream, parts }) => (
  <div key={id} class={stream}>
    <time title={time}>{(isToday(time) ? clock : moment)(new Date(time))}</time>{" "}
    <b class={`c${colourOf(task)}`} title={`revision ${task.revision || "unknown"} on ${task.node}`}>
      <bdi dir="ltr">{task.name}</bdi>
    </b>{" "}
    <span>{parts.map(({ text, colour }) => (colour ? <span class={`c${colour}`}>{text}</span> : text))}</span>
  </div>
);

function download(name, lines) {
  const href = URL.createObjectURL(new Blob(lines.map((l) => `${l.time} ${l.task.name} ${l.text}\n`)));
  Object.assign(document.createElement("a"), { href, download: `${name || "cluster"}.log` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

const HISTORY_MS = 10000;
const EARLIER_MAX = 100; // each costs a call
const TYPING_MS = 300;
const SLACK_MS = 60000; // the clocks of a task's node and of the leader may differ

/** What each node has of earlier tasks. Those before 0.11.0 keep only the logs of stopped services. */
const askHistory = (name, only) =>
  askNodes(
    cluster.nodes.filter((node) => node.role !== "witness" && (!only || node.name === only)),
    (node) =>
      call("logs.kept", { node, name, all: true }).catch((error) => {
        if (error.reason !== "unknown_field") throw error;
        return name ? call("logs.kept", { node, name }) : {};
      }),
  );

/** `value`, once it has stopped changing. */
function useSettled(value) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), TYPING_MS);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

const RANGES = [
  ["", "Any time"],
  ["1", "Last hour"],
  ["24", "Last 24 hours"],
  ["custom", "Between…"],
];

/** Returns `{since, until}` in ms, and the controls that choose them. */
function useRange() {
  const [kind, setKind] = useState("");
  const [ends, setEnds] = useState({});
  const recent = useMemo(() => ({ since: +kind && Date.now() - kind * 3600000 }), [kind]);
  const end = (label) => (
    <label class="check">
      {label}
      <input
        type="datetime-local"
        value={ends[label] ?? ""}
        onInput={(e) => setEnds({ ...ends, [label]: e.target.value })}
      />
    </label>
  );
  return [
    kind === "custom" ? { since: +new Date(ends.From), until: +new Date(ends.To) + 59999 } : recent,
    <>
      <Choice label="Time range" value={kind} set={setKind} options={RANGES} />
      {kind === "custom" && [end("From"), end("To")]}
    </>,
  ];
}

/** All props are optional. `node` leaves out the tasks of other nodes. `since` or `until`, in ms, fix the time range. */
export function Logs({ name = "", node, ...given }) {
  const [, redraw] = useState();
  const [filter, setFilter] = useState("");
  const [source, setSource] = useState("");
  const [most, setMost] = useState("500");
  const [held, setHeld] = useState(null); // the lines that stand still while somebody reads them
  const box = useRef(null);
  const [withHistory, setWithHistory] = useState(true);
  const [chosen, rangeControls] = useRange();
  const isFixed = !!(given.since || given.until);
  const { since, until } = isFixed ? given : chosen;
  // Older nodes refuse these fields even when they are empty.
  const typed = JSON.stringify({
    grep: filter.trim() || undefined,
    since_ms: Math.floor(since) || undefined,
    until_ms: Math.ceil(until) || undefined,
  });
  const asked = useSettled(typed);
  const search = JSON.parse(asked);
  const { data, error, reload } = useLoad(() => call("task.list", { name }), name);
  const history = useLoad(() => (withHistory ? askHistory(name, node) : []), `${name} ${node} ${withHistory}`, HISTORY_MS);
  const fits = (t) =>
    (!node || t.node === node) &&
    !(t.created_ms > search.until_ms + SLACK_MS) &&
    !(t.earlier && t.state_ms > 0 && t.state_ms < search.since_ms - SLACK_MS);
  const earlier = (history.data ?? [])
    .flatMap((answer) => answer.tasks ?? [])
    .filter(fits)
    .sort((a, b) => b.id - a.id);
  const tasks = [...(data?.tasks ?? []).filter(fits), ...earlier.slice(0, EARLIER_MAX)];
  const follower = useMemo(
    () => new LogFollower(+most, search, () => redraw({})),
    [name, node, source, most, withHistory, asked],
  );
  useEffect(() => {
    setHeld(null);
    return () => follower.stop();
  }, [follower]);
  useLayoutEffect(
    () => follower.setTasks(tasks.filter((t) => !source || [t.name, t.service, `on ${t.node}`].includes(source))),
    [follower, data, history.data],
  );

  const lines = held ?? follower.lines;
  useLayoutEffect(() => {
    if (!held) box.current.scrollTop = box.current.scrollHeight;
  }, [lines, held]);
  const onScroll = ({ target }) =>
    setHeld(target.scrollHeight - target.scrollTop - target.clientHeight > 40 ? lines : null);

  const placed = tasks.filter((t) => t.id);
  const sources = new Set([
    ...placed.map((t) => (name.includes(".") ? t.name : t.service)),
    ...placed.map((t) => `on ${t.node}`).sort(),
    ...(source ? [source] : []),
  ]);
  const missing = new Map([...(history.data ?? []), ...follower.missing].map((answer) => [answer.node, answer]));
  const following = [...follower.sources.values()].filter((s) => !s.task.earlier).length;
  const loading =
    !cluster.lost && !error && (!data || !(history.data || history.error) || follower.unread > 0 || typed !== asked);
  const inRange = search.since_ms || search.until_ms ? " in this time range" : "";
  const nothing = search.grep ? `No line${inRange} contains “${search.grep}”.` : `No logs${inRange || " yet"}.`;
  return (
    <>
      <div class="tools">
        <Filter label="Search logs" value={filter} set={setFilter} />
        {!isFixed && rangeControls}
        <Choice
          label="Source"
          value={source}
          set={setSource}
          options={[["", "All tasks"], ...[...sources].map((s) => [s, s])]}
        />
        <Choice
          label="Lines"
          value={most}
          set={setMost}
          options={["500", "2000", "5000"].map((n) => [n, count(+n, "line")])}
        />
        <Check value={!held} set={(on) => setHeld(on ? null : lines)}>
          Follow
        </Check>
        <Check value={withHistory} set={setWithHistory}>
          Earlier tasks
        </Check>
        <button onClick={() => download(name, lines)}>Download</button>
      </div>
      {!cluster.lost && (
        <>
          <Problem error={error} retry={reload} />
          <Missing answers={[...missing.values()]} what="logs" />
        </>
      )}
      {asked !== "{}" && lines.length >= most && <small>Showing only the last {count(+most, "matching line")}. </small>}
      {asked !== "{}" && earlier.length > EARLIER_MAX && (
        <small>Only the last {EARLIER_MAX} earlier tasks are searched. Narrow the time range to reach others. </small>
      )}
      {following > 50 && !search.until_ms && (
        <small>
          Following {following} tasks, so new lines may be delayed. Select a source for faster updates.
        </small>
      )}
      <div
        class="card log"
        ref={box}
        role="log"
        aria-live="off"
        aria-label="Log lines"
        aria-busy={loading}
        tabindex="0"
        onScroll={onScroll}
      >
        {lines.map((line) => (line.drawn ??= draw(line)))}
        {!lines.length && <Empty>{loading ? "Loading…" : error ? "Cannot load the logs." : nothing}</Empty>}
      </div>
    </>
  );
}
