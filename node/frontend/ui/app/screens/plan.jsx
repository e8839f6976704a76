// SPDX-License-Identifier: Apache-2.0
// What comes back for a Compose file: mistakes, the plan with its diff, the rollout.
import { call } from "../api.js";
import { cluster } from "../cluster.js";
import { goToLine } from "../editor.jsx";
import { count } from "../format.js";
import { specDiff } from "../spec.js";
import { Changes, Name, State, Steps, Table } from "../widgets.jsx";
import { Ready } from "./service_table.jsx";

const OF_TASKS = ["place", "replace", "move", "stop", "wait"];
const CHANGES = ["create", "update", "scale", "remove", "convert", "resize"];
const OF_SURVIVAL = ["survives", "at-risk", "unchecked", "advice"];

/** The line of `file` that `message` is about, if any. */
export const lineOf = (message, file) => +` ${message}`.split(` ${file}:`)[1]?.match(/^\d+/);

/** `spec` without what only a deploy fills in. The plan has lines of its own for mounts of added files. */
function comparable(spec) {
  if (!spec) return {};
  const unversioned = (refs) => refs.map((ref) => ({ ...ref, source: ref.source.replace(/@\d+$/, "") }));
  const mounts = spec.mounts.filter((m) => m.kind !== "files" && !/^[\w-]+_(dir|file)\./.test(m.source));
  return {
    ...spec,
    image_digest: "",
    built: null,
    restarts: 0,
    mounts,
    configs: unversioned(spec.configs),
    secrets: unversioned(spec.secrets),
  };
}

/** Of an update, only the fields that the plan names are compared. */
function diffOf({ action, object, detail, settings_only }, project, running) {
  const after = comparable(project.services.find((s) => `${project.name}.${s.name}` === object)?.spec);
  if (action === "create") return specDiff({}, after);
  if (action !== "update") return [];
  const lines = specDiff(comparable(running.find((s) => s.name === object)?.spec), after);
  const fields = detail.replace(/ \([^)]*\)/g, "").split(/[,;] /); // as in "image, environment (A, B)"
  return settings_only ? lines : lines.filter((line) => fields.includes(line.field));
}

export async function readPlan(progress) {
  const project = JSON.parse(progress.project);
  const items = JSON.parse(progress.plan);
  const exists = items.some((item) => item.action === "update"); // the cached list may be behind
  const running = exists ? (await call("service.list", { name: project.name }, { whole: true })).services : [];
  return {
    stack: project.name,
    index: progress.index,
    items: items.map((item) => ({ ...item, diff: diffOf(item, project, running) })),
  };
}

export function Plan({ items }) {
  const steps = items.filter((item) => OF_TASKS.includes(item.action));
  const waiting = steps.filter((item) => item.action === "wait").length;
  return (
    <>
      {!items.some((item) => CHANGES.includes(item.action)) && <p>All services are up to date.</p>}
      <Changes items={items.filter((item) => !OF_TASKS.includes(item.action) && !OF_SURVIVAL.includes(item.action))} />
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

export function Output({ text, failed, area, file }) {
  const isMessage = (line) => /^(wherry|error|warning): /.test(line);
  // With --json, the command line repeats its error for programs (cli/common/print_error.c).
  const lines = text.split("\n").filter((line) => line && !line.startsWith('{"error": '));
  const rest = lines.filter((line) => !isMessage(line));
  return (
    <>
      {rest.length > 0 && <pre>{rest.slice(-40).join("\n")}</pre>}
      {lines.filter(isMessage).map((line) => (
        <p class={`notice ${failed && !line.startsWith("warning") ? "bad" : "warn"}`}>
          {line.replace(/^\w+: /, "")}{" "}
          {lineOf(line, file) > 0 && (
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
