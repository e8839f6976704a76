// SPDX-License-Identifier: Apache-2.0
// What comes back for a Compose file: mistakes, the plan with its diff, the rollout.
import { Rollback } from "../actions.jsx";
import { call } from "../api.js";
import { cluster, may, useLoad } from "../cluster.js";
import { DangerousChanges, itemsOf } from "../dangers.jsx";
import { goToLine } from "../editor.jsx";
import { More } from "../form.jsx";
import { count, serviceState, tone } from "../format.js";
import { Changes, Name, State, Steps, Table } from "../widgets.jsx";
import { DeployLog } from "./deploy_log.jsx";
import { Why } from "./service.jsx";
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
  const survival = items.filter((item) => OF_SURVIVAL.includes(item.action)).map((item) => <p>{item.detail}</p>);
  const isNews = items.some((item) => item.action === "create");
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
      {isNews ? survival : survival.length > 0 && <More title="If a node fails">{survival}</More>}
    </>
  );
}

/** Leaves out the messages that `plan` shows. Once the job `isOver`, its reports of progress are out of date. */
export function Output({ text, failed, area, file, plan, isOver }) {
  const isInPlan = (line) =>
    plan && plan.items.some((item) => item.action === "dangerous" && line.endsWith(item.detail));
  const isMessage = (line) => /^(wherry|error|warning): /.test(line);
  // With --json, the command line repeats its error for programs (cli/common/cli_print_error.c).
  const lines = text.split("\n").filter((line) => line && !line.startsWith('{"error": ') && !isInPlan(line));
  const rest = lines.filter((line) => !isMessage(line));
  const progress = rest.length > 0 && <pre>{rest.slice(-40).join("\n")}</pre>;
  return (
    <>
      {progress && isOver ? <More title="Output">{progress}</More> : progress}
      {lines.filter(isMessage).map((line) => (
        <p class={`notice ${failed && !line.startsWith("warning") ? "bad" : "warn"}`}>
          {line.replace(/^\w+: /, "")}{" "}
          {line.includes("wherry image registry login") && may("registry.set") && (
            <a href="#/registries">Log in to a registry</a>
          )}
          {area && lineOf(line, file) > 0 && (
            <button onClick={() => goToLine(area.current, lineOf(line, file))}>Go to line {lineOf(line, file)}</button>
          )}
        </p>
      ))}
    </>
  );
}

/** Follows the deploy that was the newest at the first call. The node may have undone it by then. */
async function follow(stack, known) {
  const { deploys } = await call("stack.history", { name: stack });
  const number = known?.number ?? deploys.findLast((d) => d.kind !== "automatic-rollback")?.number;
  const [deploy, next] = [number, number + 1].map((n) => deploys.find((d) => d.number === n));
  const canUndo = deploy?.outcome === "failed" && !next && number > 1;
  // The finding about a paused rollout has a button already.
  const { items } = canUndo ? await call("service.why", { name: stack }) : { items: [] };
  const needsButton = canUndo && !items.some((item) => item.actions?.some(({ kind }) => kind === "rollback"));
  return { number, deploy, next, needsButton };
}

function verdictOf({ outcome, undone } = {}) {
  if (outcome === "done") return ["good", "is done."];
  if (outcome === "failed") return ["bad", undone ? "has failed, and was rolled back." : "has failed."];
  if (outcome === "replaced") return ["warn", "was replaced by a later one."];
  return ["busy", "has started. It continues if you close this page."];
}

/** What becomes of the deploy of `stack` that the node has just accepted. */
export function Rollout({ stack }) {
  const { deploy, next, needsButton } = useLoad((known) => follow(stack, known), stack).data ?? {};
  const services = cluster.services.filter((s) => s.stack === stack);
  const [kind, verdict] = verdictOf(deploy);
  const hasFailed = deploy?.outcome === "failed";
  const hasTrouble = services.some((s) => ["bad", "warn"].includes(tone(serviceState(s))));
  return (
    <>
      <p class={`notice ${kind}`}>
        Deploy of {stack} {verdict}
      </p>
      {needsButton && (
        <div class="tools">
          <Rollback name={stack} />
        </div>
      )}
      {hasFailed && next ? <DeployLog {...{ stack, deploy, next }} /> : (hasFailed || hasTrouble) && <Why name={stack} />}
      <Table
        rows={services}
        columns={[
          [
            "Service",
            (s) => (
              <>
                <Name of={s.name}>{s.name.slice(stack.length + 1)}</Name>
                {!hasTrouble && <small>{s.problem || s.message}</small>}
              </>
            ),
          ],
          ["State", (s) => <State is={serviceState(s)} />],
          ["Tasks", (s) => <Ready services={[s]} />],
        ]}
      />
    </>
  );
}
