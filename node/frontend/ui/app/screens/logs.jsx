// SPDX-License-Identifier: Apache-2.0
// The logs of all tasks of the cluster, a stack or a service, as one.
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call } from "../api.js";
import { askNodes, cluster, useLoad } from "../cluster.js";
import { clock, count, matches } from "../format.js";
import { LogFollower } from "../logfollow.js";
import { Check, Choice, Empty, Filter, Missing, Problem } from "../widgets.jsx";

// Never red, which would read as an error.
const colourOf = (task) => 2 + ([...task.service].reduce((n, c) => n + c.charCodeAt(0), task.slot) % 5);

const draw = ({ id, time, task, stream, parts }) => (
  <div key={id} class={stream}>
    <time title={time}>{clock(new Date(time))}</time>{" "}
    <b class={`c${colourOf(task)}`} title={`revision ${task.revision || "unknown"} on ${task.node}`}>
      {task.name}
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

/** What each node has of earlier tasks. Those before 0.11.0 keep only the logs of stopped services. */
const askHistory = (name) =>
  askNodes(
    cluster.nodes.filter((node) => node.role !== "witness"),
    (node) =>
      call("logs.kept", { node, name, all: true }).catch((error) => {
        if (error.reason !== "unknown_field") throw error;
        return name ? call("logs.kept", { node, name }) : {};
      }),
  );

const newestOf = (answers) =>
  answers
    .flatMap((answer) => answer.tasks ?? [])
    .sort((a, b) => b.id - a.id)
    .slice(0, EARLIER_MAX);

export function Logs({ name = "" }) {
  const [, redraw] = useState();
  const [filter, setFilter] = useState("");
  const [source, setSource] = useState("");
  const [most, setMost] = useState("500");
  const [held, setHeld] = useState(null); // the lines that stand still while somebody reads them
  const box = useRef(null);
  const [withHistory, setWithHistory] = useState(true);
  const { data, error } = useLoad(() => call("task.list", { name }), name);
  const history = useLoad(() => (withHistory ? askHistory(name) : []), `${name} ${withHistory}`, HISTORY_MS);
  const current = data?.tasks ?? [];
  const tasks = [...current, ...newestOf(history.data ?? [])];
  const follower = useMemo(() => new LogFollower(+most, () => redraw({})), [source, most, withHistory]);
  useEffect(() => {
    setHeld(null);
    return () => follower.stop();
  }, [follower]);
  useLayoutEffect(
    () => follower.setTasks(tasks.filter((t) => !source || [t.name, t.service, `on ${t.node}`].includes(source))),
    [follower, data, history.data],
  );

  const all = held ?? follower.lines;
  const lines = useMemo(() => all.filter((l) => matches(filter, l.text, l.task.name)), [all, filter]);
  useLayoutEffect(() => {
    if (!held) box.current.scrollTop = box.current.scrollHeight;
  }, [lines, held]);
  const onScroll = ({ target }) =>
    setHeld(target.scrollHeight - target.scrollTop - target.clientHeight > 40 ? all : null);

  const placed = tasks.filter((t) => t.id);
  const sources = new Set([
    ...placed.map((t) => (name.includes(".") ? t.name : t.service)),
    ...placed.map((t) => `on ${t.node}`).sort(),
    ...(source ? [source] : []),
  ]);
  const missing = new Map([...(history.data ?? []), ...follower.missing].map((answer) => [answer.node, answer]));
  const following = [...follower.sources.values()].filter((s) => !s.task.earlier).length;
  const loading = !cluster.lost && !error && (!data || !(history.data || history.error) || follower.unread > 0);
  return (
    <>
      <div class="tools">
        <Filter label="Filter logs" value={filter} set={setFilter} />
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
        <Check value={!held} set={(on) => setHeld(on ? null : all)}>
          Follow
        </Check>
        <Check value={withHistory} set={setWithHistory}>
          Earlier tasks
        </Check>
        <button onClick={() => download(name, lines)}>Download</button>
      </div>
      {!cluster.lost && (
        <>
          <Problem error={error} />
          <Missing answers={[...missing.values()]} what="logs" />
        </>
      )}
      {following > 50 && (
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
        {!lines.length && (
          <Empty>
            {loading ? "Loading…" : filter ? `No loaded lines match “${filter}”.` : "No logs yet."}
          </Empty>
        )}
      </div>
    </>
  );
}
