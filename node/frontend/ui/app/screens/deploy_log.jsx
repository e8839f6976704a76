// SPDX-License-Identifier: Apache-2.0
// What happened during one deploy: its build, its events, and the last lines of the tasks that failed.
import { call, fromHex, sleep } from "../api.js";
import { askNodes, cluster, useCall, useLoad } from "../cluster.js";
import { clock } from "../format.js";
import { LogReader } from "../logtext.js";
import { Loaded, Missing, State, Table, Words } from "../widgets.jsx";

const EVENTS_MAX = 100;
const LINES = 20;
const READ_ATTEMPTS = 5;
const READ_PAUSE_MS = 500;

const hasFailed = (t) =>
  t.state === "failed" || t.health === "unhealthy" || t.failing || t.restarts > 0 || t.exit_code > 0;

/** A rollback may remove the task after it was listed, and its node takes a moment to keep the log. */
async function readLog(task) {
  for (let attempt = 1; ; attempt++) {
    const kept_on = task.earlier || attempt > 1 ? task.node : "";
    try {
      return await call("logs.read", { task_id: task.id, kept_on, has_tail: true, tail: LINES });
    } catch (error) {
      if (error.reason !== "no_such_task" || attempt === READ_ATTEMPTS) throw error;
      await sleep(READ_PAUSE_MS);
    }
  }
}

/** The newest failed task of each service that the deploy has changed, with the end of its log. */
async function failures(stack, { changes }, isDuring) {
  const nodes = cluster.nodes.filter((node) => node.role !== "witness");
  const { tasks: current } = await call("task.list", { name: stack });
  const answers = await askNodes(nodes, (node) => call("logs.kept", { node, name: stack, all: true }));
  const tasks = [...current, ...answers.flatMap((answer) => answer.tasks ?? [])].sort((a, b) => b.id - a.id);
  const found = [];
  for (const service of new Set(changes.map((item) => item.object))) {
    const failed = tasks.filter((t) => t.service === service && t.id && !t.away && hasFailed(t));
    if (!failed.length) continue;
    const { revisions } = await call("service.history", { name: service }).catch(() => ({ revisions: [] }));
    const made = revisions.find((r) => isDuring(r.made_ms));
    const task = failed.find((t) => t.revision === made?.revision);
    if (!task) continue;
    const text = await readLog(task).then(
      ({ lines }) =>
        new LogReader()
          .take(fromHex(lines))
          .map((line) => line.text)
          .join("\n"),
      (error) => `Cannot read the log: ${error.message}`,
    );
    found.push({ task, text });
  }
  return { found, answers };
}

function Failures({ stack, deploy, isDuring }) {
  const loading = useLoad((known) => (!deploy.current && known) || failures(stack, deploy, isDuring), deploy.number);
  return (
    <Loaded from={loading}>
      {({ found, answers }) => (
        <>
          {found.map(({ task, text }) => (
            <div key={task.id} class="fields">
              <p class="notice bad">
                {task.name} on {task.node}: <Words text={task.message || `exited with code ${task.exit_code}`} />
              </p>
              {text && <pre>{text}</pre>}
            </div>
          ))}
          <Missing answers={answers} what="logs" />
        </>
      )}
    </Loaded>
  );
}

/** The cluster keeps the output of a git source's last deploy, which has that of its builds. */
function GitOutput({ stack, source, commit }) {
  const [found] = useCall("git.list", { name: source.name }).data?.sources ?? [];
  const row = found && [found.stack, ...found.previews].find((s) => s.name === stack && s.commit === commit);
  return !!(row?.output || row?.log) && <pre>{row.output || row.log}</pre>;
}

/** `next` is the deploy that followed, if any. `source` is given for the last deploy that git made. */
export function DeployLog({ stack, deploy, next, source }) {
  const isDuring = (ms) => ms >= deploy.made_ms && !(ms >= next?.made_ms);
  const events = useCall("event.list", { name: stack, since_ms: deploy.made_ms, max: EVENTS_MAX });
  // An automatic rollback is reported in the same moment as the failure that caused it.
  const belongs = (e) => isDuring(e.at_ms) || (e.at_ms === next?.made_ms && next.kind === "automatic-rollback");
  return (
    <>
      {source && <GitOutput {...{ stack, source }} commit={deploy.commit} />}
      {deploy.outcome !== "done" && <Failures {...{ stack, deploy, isDuring }} />}
      <Loaded from={events}>
        {({ events: all, more }) => (
          <>
            <Table
              kind="findings"
              id={(e) => e.id}
              rows={all.filter(belongs)}
              empty="The cluster has no events of this deploy."
              columns={[
                ["Time", (e) => <small>{clock(e.at_ms)}</small>, "tight"],
                [
                  "Event",
                  (e) => (
                    <>
                      {e.severity !== "info" && <State is={e.severity} />} <b>{e.object}</b> {e.text}
                    </>
                  ),
                ],
              ]}
            />
            {more && all.every(belongs) && <a href={`#/stacks/${stack}/events`}>Later events</a>}
          </>
        )}
      </Loaded>
    </>
  );
}
