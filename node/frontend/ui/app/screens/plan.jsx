// SPDX-License-Identifier: Apache-2.0
// What comes back for a Compose file: mistakes, the plan with its diff, the rollout.
import { cluster } from "../cluster.js";
import { DangerousChanges, itemsOf } from "../dangers.jsx";
import { goToLine } from "../editor.jsx";
import { count } from "../format.js";
import { Changes, Name, State, Steps, Table } from "../widgets.jsx";
import { Ready } from "./service_table.jsx";

const OF_TASKS = ["place", "replace", "move", "stop", "wait"];
const CHANGES = ["create", "update", "scale", "remove", "convert", "resize"];
const OF_SURVIVAL = ["survives", "at-risk", "unchecked", "advice"];
const SHOWN_APART = ["dangerous", "keep", ...OF_TASKS, ...OF_SURVIVAL];

/** The line of `file` that `message` is about, if any. */
export const lineOf = (message, file) => +` ${message}`.split(` ${file}:`)[1]?.match(/^\d+/);

export const readPlan = ({ project, index, review }) => ({
  stack: JSON.parse(project).name,
  index,
  items: itemsOf(JSON.parse(review)),
});

/** With `setAccepted`, it asks the user to accept what is dangerous. The children, such as warnings, follow that. */
export function Plan({ items, accepted, setAccepted, children }) {
  const kept = items.filter((item) => item.action === "keep").map((item) => item.object);
  const steps = items.filter((item) => OF_TASKS.includes(item.action));
  const waiting = steps.filter((item) => item.action === "wait").length;
  return (
    <>
      <DangerousChanges items={items} value={accepted} set={setAccepted} />
      {children}
      {!items.some((item) => CHANGES.includes(item.action)) && <p>All services are up to date.</p>}
      <Changes items={items.filter((item) => !SHOWN_APART.includes(item.action))} />
      {kept.length > 0 && <small>Unchanged: {kept.join(", ")}</small>}
      {steps.length > 0 && (
        <details open={steps.length <= 8}>
          <summary>
            {count(steps.length, "task")}
            {waiting > 0 && `, ${waiting} cannot be scheduled yet`}
          </summary>
          <Steps items={steps} />
        </details>
      )}
      {items
        .filter((item) => OF_SURVIVAL.includes(item.action))
        .map((item) => (
          <p>{item.detail}</p>
        ))}
    </>
  );
}

/** Leaves out the messages that `plan` shows. */
export function Output({ text, failed, area, file, plan }) {
  const isInPlan = (line) =>
    plan && plan.items.some((item) => item.action === "dangerous" && line.endsWith(item.detail));
  const isMessage = (line) => /^(wherry|error|warning): /.test(line);
  // With --json, the command line repeats its error for programs (cli/common/print_error.c).
  const lines = text.split("\n").filter((line) => line && !line.startsWith('{"error": ') && !isInPlan(line));
  const rest = lines.filter((line) => !isMessage(line));
  return (
    <>
      {rest.length > 0 && <pre>{rest.slice(-40).join("\n")}</pre>}
      {lines.filter(isMessage).map((line) => (
        <p class={`notice ${failed && !line.startsWith("warning") ? "bad" : "warn"}`}>
          {line.replace(/^\w+: /, "")}{" "}
          {area && lineOf(line, file) > 0 && (
            <button onClick={() => goToLine(area.current, lineOf(line, file))}>Go to line {lineOf(line, file)}</button>
          )}
        </p>
      ))}
    </>
  );
}

export const Rollout = ({ stack }) => (
  <>
    <p class="notice good">Deploy of {stack} accepted. The rollout continues if you close this page.</p>
    <Table
      rows={cluster.services.filter((s) => s.stack === stack)}
      columns={[
        [
          "Service",
          (s) => (
            <>
              <Name of={s.name} />
              <small>{s.problem || s.message}</small>
            </>
          ),
        ],
        ["State", (s) => <State is={s.condition} />],
        ["Tasks", (s) => <Ready services={[s]} />],
      ]}
    />
  </>
);
