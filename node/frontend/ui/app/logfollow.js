// SPDX-License-Identifier: Apache-2.0
// Follows the logs of many tasks and keeps their newest lines in time order.
//
// A browser cannot hold a connection for each task, so tasks are asked in turn: quiet ones less often, one at a time
// on each node, and at a limited rate overall. Each goes on from its cursor, so an outage loses no line.
import { call, fromHex, sleep, visible } from "./api.js";
import { LogReader } from "./logtext.js";

const WORKERS = 3;
const REST_MS = 400; // of a worker, once every task has been read
const QUIET_MAX_MS = 4000;
const BEHIND_MAX = 4; // full answers in a row before we skip ahead
const FULL_BYTES = 200000; // a search also has more when it has only looked at its share

export class LogFollower {
  lines = [];
  sources = new Map();
  seen = new Map(); // also those that are no longer listed, which may come back as earlier tasks
  asking = new Set();
  numbered = 0;

  /** `search` has the fields `grep`, `since_ms` and `until_ms` of logs.read, where they are set. */
  constructor(most, search, onChange) {
    Object.assign(this, { most, search, onChange });
    for (let i = 0; i < WORKERS; i++) this.work();
  }

  stop() {
    this.stopped = true;
  }

  /** Follow these from now on. Lines of tasks that are gone stay. */
  setTasks(tasks) {
    const source = (task) => this.seen.get(task.id) ?? { reader: new LogReader(), due: 0, pause: 0, behind: 0 };
    this.sources = new Map(tasks.filter((t) => t.id).map((task) => [task.id, Object.assign(source(task), { task })]));
    for (const [id, listed] of this.sources) this.seen.set(id, listed);
    this.onChange();
  }

  get unread() {
    return [...this.sources.values()].filter((s) => !s.isRead && !s.task.away).length;
  }

  /** `[{node, error}]` of nodes whose lines are missing. */
  get missing() {
    const failed = [...this.sources.values()].filter((s) => s.error || s.task.away);
    return [
      ...new Map(
        failed.map(({ task, error }) => [
          task.node,
          { node: task.node, error: task.away ? new Error("node is down") : error },
        ]),
      ).values(),
    ];
  }

  async work() {
    while (!this.stopped) {
      await visible();
      const [next] = [...this.sources.values()]
        .filter((s) => s.due <= Date.now() && !s.task.away && !this.asking.has(s.task.node))
        .sort((a, b) => a.due - b.due || b.task.id - a.task.id);
      if (next) await this.read(next);
      if (!next || !this.unread) await sleep(next ? REST_MS : 100);
    }
  }

  async read(source) {
    const { task, reader } = source;
    // Earlier tasks must not shorten what is shown of the current ones, nor older ones that of newer ones.
    const sharing = [...this.sources.values()].filter((s) => !s.task.earlier || (task.earlier && s.task.id >= task.id));
    const tail = Math.min(this.most, this.search.grep ? Infinity : Math.ceil((3 * this.most) / sharing.length));
    this.asking.add(task.node);
    try {
      const { lines, more, ended, run, file, offset } = await call("logs.read", {
        task_id: task.id,
        kept_on: task.earlier || task.state === "stopped" ? task.node : "",
        ...this.search,
        ...(source.cursor ?? { has_tail: true, tail }),
      });
      const taken = [...reader.take(fromHex(lines)), ...(ended || !lines ? reader.flush() : [])];
      source.error = null;
      source.cursor = { run, file, offset };
      const isSearching = more && !source.isRead && Object.keys(this.search).length > 0;
      source.isRead = !isSearching;
      source.behind = more && !isSearching && lines.length > 2 * FULL_BYTES ? source.behind + 1 : 0;
      if (source.behind > BEHIND_MAX && taken.length) {
        const text = "… lines skipped: output is too fast to follow. Run 'wherry logs' to see all of it.";
        taken.push({ time: taken.at(-1).time, text, parts: [{ text, colour: 3 }] });
        Object.assign(source, { cursor: { has_tail: true, tail: 0 }, behind: 0 });
      }
      source.pause = more ? 0 : lines ? 1000 : Math.min(QUIET_MAX_MS, source.pause + 1000);
      source.due = ended ? Infinity : Date.now() + source.pause;
      this.add(task, taken);
    } catch (error) {
      source.error = error.code !== "ERR_NOTFOUND" && error;
      if (error.reason === "unknown_field") error.message = "searching requires version 0.12 on that node";
      source.isRead = true;
      source.due = Date.now() + QUIET_MAX_MS;
    }
    this.asking.delete(task.node);
    this.onChange();
  }

  add(task, lines) {
    if (!lines.length) return;
    const added = lines.map((line) => ({ ...line, task, id: this.numbered++ }));
    this.lines = [...this.lines, ...added].sort((a, b) => (a.time > b.time) - (a.time < b.time)).slice(-this.most);
  }
}
