// SPDX-License-Identifier: Apache-2.0
// A shell in the task that the address names ("shell#shop.web.2").
import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { call, findToken } from "./api.js";
import { runInTask } from "./session.js";
import "@xterm/xterm/css/xterm.css";
import "./base.css";
import "./shell.css";

const ARGV = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];
const KEYS = { Esc: "\x1b", Tab: "\t", "Ctrl-C": "\x03", "Ctrl-D": "\x04", Up: "\x1b[A", Down: "\x1b[B" }; // that phones lack

const name = location.hash.slice(1);
const terminal = new Terminal({
  fontSize: 14,
  fontFamily: "ui-monospace, Menlo, Consolas, monospace",
  scrollback: 5000,
  minimumContrastRatio: 4.5,
  theme: { background: "#0d141a" },
});

function open(element) {
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(element);
  terminal.attachCustomKeyEventHandler((event) => !(event.key === "Tab" && event.shiftKey));
  new ResizeObserver(() => fit.fit()).observe(element);
}

function Shell() {
  const box = useRef(null);
  const [where, setWhere] = useState("");
  const [{ text, over }, setStatus] = useState({ text: "Connecting…" });

  async function connect() {
    setStatus({ text: "Connecting…" });
    try {
      const task = (await call("task.list", { name })).tasks.find((t) => t.name === name && t.state === "running");
      if (!task) throw new Error(`${name} is not running`);
      const { spec } = await call("service.inspect", { name: task.service }, { whole: true });
      setWhere(`on ${task.node}, as ${spec.user || "the image's default user"}`);
      terminal.focus();
      const code = await runInTask({ task_id: task.id, argv: ARGV }, terminal, (up) =>
        setStatus({ text: up ? "Connected. Shift-Tab leaves the terminal." : "Connection lost. Reconnecting…" }),
      );
      setStatus({ over: true, text: `Session closed${code ? ` with exit code ${code}` : ""}.` });
    } catch (error) {
      setStatus({
        over: true,
        text: ["command_not_found", "command_not_executable"].includes(error.reason)
          ? `This image has no shell (${error.message})`
          : error.message,
      });
    }
  }

  function press(key) {
    terminal.input(KEYS[key]);
    terminal.focus();
  }

  useEffect(() => {
    open(box.current);
    connect();
  }, []);
  return (
    <main class="shell">
      <div class="tools">
        <a class="button" href={`./#/stacks/${name}`}>
          Back
        </a>
        <h1>{name}</h1>
        <small>{where}</small>
        <small role="status">{text}</small>
        {over && (
          <button class="primary" onClick={connect}>
            New session
          </button>
        )}
        <label class="check">
          <input type="checkbox" onChange={(e) => (terminal.options.screenReaderMode = e.target.checked)} />
          Screen reader
        </label>
      </div>
      <div class="tools keys">
        {Object.keys(KEYS).map((key) => (
          <button onClick={() => press(key)}>{key}</button>
        ))}
      </div>
      <div class="glass">
        <div ref={box} />
      </div>
    </main>
  );
}

document.title = `Shell in ${name} · Wherry`;
addEventListener("hashchange", () => location.reload());
findToken().then((token) =>
  token ? render(<Shell />, document.getElementById("app")) : location.replace(`./#/stacks/${name}`),
);
