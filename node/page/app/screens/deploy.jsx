// SPDX-License-Identifier: Apache-2.0
// Paste or drop a Compose file, see the plan, deploy it.
import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "../api.js";
import { cluster } from "../cluster.js";
import { droppedFiles, loadDraft, saveDraft, send, withFiles } from "../draft.js";
import { Editor, goToLine } from "../editor.jsx";
import { count } from "../format.js";
import { specDiff } from "../spec.js";
import { Card, Check, Diff, Empty, Head, Name, Problem, State, Steps, Table } from "../widgets.jsx";
import { Ready } from "./stacks.jsx";

const EXAMPLE = `name: hello
services:
  web:
    image: nginx:alpine
    ports:
      - "8080:80"
    deploy:
      replicas: 2
`;
const OF_TASKS = ["place", "replace", "move", "stop", "wait"];

const lineOf = (message) => +message.match(/(?:^|\s)compose\.yaml:(\d+)/)?.[1];

/** The cluster completes specs, with digests for example. So only the fields that its plan names are compared. */
function diffOf({ action, object, detail }, project, running) {
  const after = project.services.find((s) => `${project.name}.${s.name}` === object)?.spec;
  if (action === "create") return specDiff({}, after);
  if (action !== "update") return [];
  const lines = specDiff(running.find((s) => s.name === object)?.spec, after).filter(
    (line) => line.field !== "image_digest",
  );
  const named = lines.filter((line) => detail.split(/[,;] /).includes(line.field));
  return detail.startsWith("settings") ? lines : named;
}

async function readPlan(progress) {
  const project = JSON.parse(progress.project);
  const exists = cluster.services.some((s) => s.stack === project.name);
  const running = exists ? (await call("service.list", { name: project.name }, { whole: true })).services : [];
  return {
    stack: project.name,
    items: JSON.parse(progress.plan).map((item) => ({ ...item, diff: diffOf(item, project, running) })),
  };
}

function Plan({ items }) {
  const steps = items.filter((item) => OF_TASKS.includes(item.action));
  const waiting = steps.filter((item) => item.action === "wait").length;
  return (
    <>
      {items.every((item) => ["keep", "leave"].includes(item.action)) && (
        <p>No changes: the stack is as the file says.</p>
      )}
      {items
        .filter((item) => !OF_TASKS.includes(item.action))
        .map((item) => (
          <div>
            <State is={item.action} /> <b>{item.object}</b>
            <small>{item.detail}</small>
            <Diff lines={item.diff} />
          </div>
        ))}
      {steps.length > 0 && (
        <details open={steps.length <= 8}>
          <summary>
            {count(steps.length, "task")}
            {waiting > 0 && `, ${waiting} will have to wait`}
          </summary>
          <Steps items={steps} />
        </details>
      )}
    </>
  );
}

function Output({ text, failed, area }) {
  const isMessage = (line) => /^(wherry|error|warning): /.test(line);
  const lines = text.split("\n").filter(Boolean);
  const rest = lines.filter((line) => !isMessage(line));
  return (
    <>
      {rest.length > 0 && <pre>{rest.slice(-40).join("\n")}</pre>}
      {lines.filter(isMessage).map((line) => (
        <p class={`notice ${failed && !line.startsWith("warning") ? "bad" : "warn"}`}>
          {line.replace(/^\w+: /, "")}{" "}
          {lineOf(line) > 0 && (
            <button onClick={() => goToLine(area.current, lineOf(line))}>Go to line {lineOf(line)}</button>
          )}
        </p>
      ))}
    </>
  );
}

const Rollout = ({ stack }) => (
  <>
    <p class="notice good">The cluster has accepted {stack}. The rollout goes on if you close the page.</p>
    <Table
      rows={cluster.services.filter((s) => s.stack === stack)}
      columns={[
        [
          "Service",
          (s) => (
            <>
              <Name of={s.name} />
              <small>{s.message}</small>
            </>
          ),
        ],
        ["State", (s) => <State is={s.state} />],
        ["Tasks", (s) => <Ready services={[s]} />],
      ]}
    />
  </>
);

export function Deploy({ name }) {
  const [draft, setDraft] = useState(() => loadDraft(name));
  const [{ busy, error, text = "", failed, plan, deployed }, setResult] = useState({});
  const area = useRef(null),
    picker = useRef(null),
    outcome = useRef(null);
  useEffect(() => saveDraft(name, draft), [draft]);

  // Only what was planned can be deployed. Mistakes stay in sight while they are corrected.
  function change(fields) {
    setDraft((before) => ({ ...before, ...fields }));
    setResult(failed ? { failed, text } : {});
  }

  async function run(deploy) {
    setResult({ busy: true });
    try {
      const progress = await send(draft, deploy, (output) => setResult({ busy: true, text: output }));
      const result = { text: progress.text, failed: progress.status !== 0 };
      if (!result.failed && !deploy) result.plan = await readPlan(progress);
      if (!result.failed && deploy) saveDraft((result.deployed = plan.stack), { ...draft, stack: plan.stack });
      setResult(result);
    } catch (failure) {
      if (deploy && failure.code === "LOST") failure.message += ". Show the plan again to see whether it was deployed.";
      setResult({ error: failure });
    }
    outcome.current?.focus();
  }

  const add = (found) =>
    Promise.resolve(found)
      .then((files) => withFiles(draft, files))
      .then(change, (failure) => setResult({ error: failure }));
  function onDrop(event) {
    if (!event.dataTransfer.files.length) return;
    event.preventDefault();
    if (!busy) add(droppedFiles(event.dataTransfer));
  }
  function onPick({ target }) {
    add([...target.files].map((file) => [file.name, file]));
    target.value = "";
  }
  function onSubmit(event) {
    event.preventDefault();
    run(false);
  }
  const option = (key, label) => (
    <Check value={!!draft[key]} set={(on) => change({ [key]: on })}>
      <span>
        {label} <code>--{key}</code>
      </span>
    </Check>
  );
  const offered = (key, label) => (key in draft || text.includes(`--${key}`)) && option(key, label);

  return (
    <>
      <Head title={name ? `Update ${name}` : "Deploy"} />
      <div class="halves" onDragOver={(e) => e.preventDefault()} onDrop={onDrop}>
        <form onSubmit={onSubmit}>
          <fieldset disabled={busy}>
            <div class="tools">
              <input
                aria-label="Stack name"
                placeholder="Stack name, if the file has none"
                autocapitalize="off"
                value={draft.stack}
                onInput={(e) => change({ stack: e.target.value.trim() })}
              />
              <button type="button" onClick={() => picker.current.click()}>
                Add files
              </button>
              {!draft.text && !name && (
                <button type="button" onClick={() => change({ text: EXAMPLE })}>
                  Example
                </button>
              )}
              <input ref={picker} type="file" multiple hidden onChange={onPick} />
            </div>
            <Editor
              area={area}
              aria-label="Compose file"
              placeholder={"Paste a Compose file,\nor drop it or its folder here."}
              required
              value={draft.text}
              set={(value) => change({ text: value })}
              marked={
                failed
                  ? text
                      .split("\n")
                      .filter((line) => !line.startsWith("warning"))
                      .map(lineOf)
                  : []
              }
            />
            {draft.files.length > 0 && (
              <div class="tools">
                {draft.files.map((file) => (
                  <button
                    type="button"
                    key={file.name}
                    aria-label={`Leave out ${file.name}`}
                    onClick={() => change({ files: draft.files.filter((f) => f !== file) })}
                  >
                    {file.name} ×
                  </button>
                ))}
              </div>
            )}
            <label>
              Variables (.env)
              <textarea
                rows="2"
                placeholder="NAME=value"
                spellcheck={false}
                value={draft.env}
                onInput={(e) => change({ env: e.target.value })}
              />
            </label>
            <div>
              {option("pull", "Ask registries for newer images")}
              {option("prune", "Remove services that are not in the file")}
              {offered("adopt", "Take over the stack that was deployed from elsewhere")}
            </div>
            <button class={plan ? "" : "primary"} disabled={!!cluster.lost}>
              Show plan
            </button>
          </fieldset>
        </form>
        <div ref={outcome} tabindex="-1">
          <Card
            title={deployed ? "Rollout" : "Plan"}
            beside={
              deployed ? (
                <a class="button primary" href={`#/stacks/${deployed}`}>
                  Open {deployed}
                </a>
              ) : (
                plan && (
                  <button class="primary" disabled={!!cluster.lost} onClick={() => run(true)}>
                    Deploy {plan.stack}
                  </button>
                )
              )
            }
          >
            <div class="pad" aria-live="polite" aria-busy={!!busy}>
              <Problem error={error} />
              {deployed && <Rollout stack={deployed} />}
              <Output {...{ text, failed, area }} />
              {plan && <Plan items={plan.items} />}
              {busy ? (
                <Empty>Working…</Empty>
              ) : (
                !(plan || deployed || text || error) && (
                  <Empty>You see what would change here, before anything does.</Empty>
                )
              )}
            </div>
          </Card>
        </div>
      </div>
    </>
  );
}
