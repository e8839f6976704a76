// SPDX-License-Identifier: Apache-2.0
// Lists of tasks, of which only the visible rows are drawn, and one task.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Action } from "../actions.jsx";
import { cluster, may, useCall } from "../cluster.js";
import { byName, count, matches, rank, taskState } from "../format.js";
import {
  Ago,
  Card,
  Cells,
  Empty,
  Facts,
  Filter,
  Head,
  Headings,
  ImageName,
  Loaded,
  Name,
  NodeLink,
  State,
  Tabs,
} from "../widgets.jsx";
import { Events } from "./events.jsx";
import { Logs } from "./logs.jsx";

const ROW_PX = 56; // as .tasks in screens.css
const SPARE_ROWS = 15;

const Shell = ({ task }) =>
  may("exec.start") &&
  task.state === "running" &&
  !task.away &&
  !cluster.lost && (
    <a class="button" href={`shell#${task.name}`} aria-label={`Shell in ${task.name}`}>
      Shell
    </a>
  );

const COLUMNS = [
  [
    "Task",
    (t) => (
      <>
        <div class="tail" title={t.name}>
          <bdi dir="ltr">
            <Name of={t.name} />
          </bdi>
        </div>
        <small title={t.summary}>{t.summary || t.move_reason || t.image}</small>
      </>
    ),
  ],
  ["State", (t) => <State is={taskState(t)} />],
  ["Node", (t) => <NodeLink name={t.node} />],
  ["Restarts", (t) => t.restarts, "wide"],
  ["Since", (t) => <Ago ms={t.state_ms} />, "wide"],
  ["", (t) => <Shell task={t} />, "wide end"],
];

function Rows({ rows }) {
  const body = useRef(null);
  const [above, setAbove] = useState(0);
  useLayoutEffect(() => {
    const look = () => setAbove(Math.floor(-body.current.getBoundingClientRect().top / ROW_PX));
    addEventListener("scroll", look);
    return () => removeEventListener("scroll", look);
  }, []);
  const first = Math.max(0, Math.min(above, rows.length) - SPARE_ROWS);
  const shown = rows.slice(first, first + Math.ceil(innerHeight / ROW_PX) + 2 * SPARE_ROWS);
  const gap = (n) => n > 0 && <tr aria-hidden="true" style={{ height: `${n * ROW_PX}px` }} />;
  return (
    <table class="tasks" aria-rowcount={rows.length + 1}>
      <Headings columns={COLUMNS} />
      <tbody ref={body}>
        {gap(first)}
        {shown.map((t, i) => (
          <tr key={t.id || t.name} aria-rowindex={first + i + 2}>
            <Cells columns={COLUMNS} row={t} />
          </tr>
        ))}
        {gap(rows.length - first - shown.length)}
      </tbody>
    </table>
  );
}

export function Tasks({ name, node }) {
  const list = useCall("task.list", { name });
  const [filter, setFilter] = useState("");
  const rows = useMemo(
    () =>
      (list.data?.tasks ?? [])
        .filter((t) => (!node || t.node === node) && matches(filter, t.name, t.node, taskState(t), t.image, t.summary))
        .sort((a, b) => rank(taskState(a)) - rank(taskState(b)) || byName(a.name, b.name)),
    [list.data, filter],
  );
  return (
    <Loaded from={list}>
      {() => (
        <>
          <div class="tools">
            <Filter label="Filter tasks" value={filter} set={setFilter} />
            <small>{count(rows.length, "task")}</small>
          </div>
          <Card>
            {rows.length ? (
              <Rows rows={rows} />
            ) : (
              <Empty>{filter ? `No tasks match “${filter}”.` : "No tasks. Each container of an app shows up here."}</Empty>
            )}
          </Card>
        </>
      )}
    </Loaded>
  );
}

export function OneTask({ name, tab, service }) {
  const list = useCall("task.list", { name });
  const task = list.data?.tasks[0];
  return (
    <>
      <Head
        title={name}
        state={task && taskState(task)}
        above={
          <>
            <a href="#/stacks">Apps</a>
            {[service.stack, service.name].map((n) => (
              <a href={`#/stacks/${n}`}>{n}</a>
            ))}
          </>
        }
      >
        {task && <Shell task={task} />}
        {task?.id > 0 && service.mode === "replicated" && (
          <Action verb="task.move" label="Move" subject={name} request={{ name }}>
            Replaces this task with a new one on another node.
          </Action>
        )}
      </Head>
      {task?.summary && <p class="notice warn">{task.summary}</p>}
      <Loaded from={list}>
        {() =>
          task ? (
            <Facts
              of={{
                Node: task.node && <NodeLink name={task.node} />,
                Image: <ImageName text={task.image} />,
                Addresses: task.addresses.join(", "),
                Revision: task.revision,
                Restarts: String(task.restarts),
                "Last exit code": task.exit_code,
                Since: task.state_ms && <Ago ms={task.state_ms} />,
              }}
            />
          ) : (
            <Empty>This task no longer exists.</Empty>
          )
        }
      </Loaded>
      <Tabs
        base={`#/stacks/${name}`}
        chosen={tab}
        tabs={{ Logs: <Logs name={name} />, Events: <Events name={name} /> }}
      />
    </>
  );
}
