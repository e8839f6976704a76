// SPDX-License-Identifier: Apache-2.0
// A command in a task, with a terminal (cluster/api/api_exec.h). Both directions count their bytes, so they go on after a
// broken connection without losing or repeating any.
import { call, fromHex, randomId, sleep, toHex } from "./api.js";

const INPUT_MAX = 32768;
const PASSING = ["LOST", "ERR_UNAVAILABLE", "ERR_BUSY", "ERR_TIMEOUT", "ERR_UNKNOWN"];
const RETRY_MS = 60000; // after that the node has ended the session

class Session {
  input = [];
  sent = 0;
  header = [];
  left = 0; // bytes of the current frame

  constructor({ node_id, session }, terminal, onLink) {
    Object.assign(this, { id: { node_id, session }, terminal, onLink });
  }

  async ask(verb, request) {
    for (let end; ; await sleep(1000)) {
      try {
        const reply = await call(verb, { ...this.id, ...request, wait_ms: end ? 0 : 15000 });
        if (end) this.onLink(true);
        return reply;
      } catch (error) {
        end ??= Date.now() + RETRY_MS;
        if (this.over || !PASSING.includes(error.code) || Date.now() > end) throw error;
        this.onLink(false);
      }
    }
  }

  /** Also tells the terminal's size. */
  async write(bytes) {
    this.input = this.input.concat([...bytes]);
    this.due = true;
    if (this.writing) return;
    this.writing = true;
    while (!this.over && (this.due || this.input.length)) {
      this.due = false;
      const { rows, cols: columns } = this.terminal;
      // A failure ends the reading too, which reports it.
      const reply = await this.ask("session.write", {
        place: this.sent,
        input: toHex(this.input.slice(0, INPUT_MAX)),
        rows,
        columns,
      }).catch(() => null);
      if (!reply || reply.ended) break;
      this.input.splice(0, reply.taken - this.sent);
      this.sent = reply.taken;
    }
    this.writing = false;
  }

  /** Drops the headers of frames: a byte for the stream and three for the length (runtime/shim/message.h). */
  unframe(bytes) {
    return bytes.filter((byte) => {
      if (this.left > 0) return this.left--;
      if (this.header.push(byte) === 4) {
        const [, low, middle, high] = this.header.splice(0);
        this.left = low | (middle << 8) | (high << 16);
      }
      return false;
    });
  }

  async read(place) {
    for (;;) {
      const reply = await this.ask("session.read", { place });
      const bytes = fromHex(reply.output);
      place = reply.place + bytes.length;
      if (bytes.length) await new Promise((resolve) => this.terminal.write(this.unframe(bytes), resolve));
      if (reply.ended) return reply.has_code ? reply.code : null;
    }
  }
}

/** Resolves to the exit status, or null. `onLink(up)` says whether the node answers. */
export async function runInTask(request, terminal, onLink) {
  const started = await call("exec.start", {
    ...request,
    name: randomId(),
    tty: true,
    stdin_open: true,
    environment: ["TERM=xterm-256color"],
    rows: terminal.rows,
    columns: terminal.cols,
  });
  const session = new Session(started, terminal, onLink);
  const listeners = [
    terminal.onData((text) => session.write(new TextEncoder().encode(text))),
    terminal.onBinary((text) => session.write(Array.from(text, (c) => c.charCodeAt(0)))),
    terminal.onResize(() => session.write([])),
  ];
  const end = () => call("session.end", session.id, { keepalive: true }).catch(() => {});
  addEventListener("pagehide", end);
  session.write([]); // the size may have changed meanwhile
  onLink(true);
  try {
    return await session.read(started.place);
  } finally {
    session.over = true;
    listeners.forEach((listener) => listener.dispose());
    removeEventListener("pagehide", end);
    end();
  }
}
