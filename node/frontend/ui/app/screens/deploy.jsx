// SPDX-License-Identifier: Apache-2.0
// Paste or drop a Compose file, see the plan, deploy it.
import { useEffect, useRef, useState } from "preact/hooks";
import { cluster, may, useLoad } from "../cluster.js";
import { isDangerous } from "../dangers.jsx";
import {
  decode,
  dropDraft,
  droppedFiles,
  encode,
  keepRest,
  loadDraft,
  loadPrivate,
  saveDraft,
  send,
  withFiles,
} from "../draft.js";
import { Editor } from "../editor.jsx";
import { Field } from "../form.jsx";
import { Card, Check, Empty, Head, Loaded, Problem } from "../widgets.jsx";
import { lineOf, Output, Plan, readPlan, Rollout } from "./plan.jsx";

const EXAMPLE = `name: hello
services:
  web:
    image: nginx:alpine
    ports:
      - "8090:80"
    deploy:
      replicas: 2
`;

/** What an update of a stack from the command line keeps, and what it does not reach. */
function Kept({ stored: { project, options, kept_files, kept_variables } }) {
  const names = [...kept_files, ...kept_variables.map((name) => `$${name}`)];
  return (
    <p class="notice busy">
      Deployed from <code>{project}</code>
      {options.length > 0 && ` with ${options.join(" ")}`}. Make your change there too, or its next deploy undoes it.
      Built images and mounted files stay as they are{names.length > 0 && `, and so do ${names.join(", ")}`}.
    </p>
  );
}

function Form({ name, first }) {
  const [draft, setDraft] = useState(first);
  const [{ busy, error, text = "", failed, plan, accepted, deployed }, setResult] = useState({});
  const { stored } = draft;
  const main = stored?.file ?? "compose.yaml";
  const [opened, setOpened] = useState(null); // the result of loadPrivate(), once the user has asked for it
  const others = [...(stored?.files ?? []), ...(opened?.files ?? [])];
  const [chosen, setShown] = useState(main);
  const shown = others.some((f) => f.name === chosen) ? chosen : main; // an update may have dropped its include
  const area = useRef(null),
    picker = useRef(null),
    outcome = useRef(null);
  useEffect(() => void (draft !== first && saveDraft(name, draft)), [draft]);
  const missing = draft.missing.filter((file) =>
    file === ".env" ? !draft.env : !draft.files.some((f) => f.name === file),
  );

  // Only what was planned can be deployed. Mistakes stay in sight while they are corrected.
  function change(fields) {
    // Consent to lose data holds for one plan only.
    setDraft(({ yes, ...before }) => ({ ...before, ...fields }));
    setResult(failed ? { failed, text } : {});
  }

  // Of the other files, the draft has only those that were edited.
  const shownText = shown === main ? draft.text : decode([...draft.files, ...others].find((f) => f.name === shown).data);
  const edit = (value) =>
    change(
      shown === main
        ? { text: value }
        : { files: [...draft.files.filter((f) => f.name !== shown), { name: shown, data: encode(value) }] },
    );
  const added = draft.files.filter((file) => !others.some((f) => f.name === file.name));
  const hasPrivate = stored?.kept_files.length > 0 || stored?.kept_variables.length > 0;
  const open = () => loadPrivate(name, stored).then(setOpened, (failure) => setResult({ error: failure }));
  const hasDangers = plan?.items.some(isDangerous);
  const target = plan?.stack ?? draft.stack;
  const isTaken = !deployed && target !== name && cluster.services.some((s) => s.stack === target);

  async function run(deploy) {
    setResult({ busy: true });
    try {
      const progress = await send(draft, deploy && plan, (output) => setResult({ busy: true, text: output }));
      const result = { text: progress.text, failed: progress.status !== 0 };
      if (!result.failed && !deploy) result.plan = readPlan(progress);
      if (!result.failed && deploy) {
        result.deployed = plan.stack;
        dropDraft(name);
        setOpened(null);
        await keepRest(plan.stack, draft);
        if (stored) setDraft(await loadDraft(name).catch(() => draft));
      }
      setResult(result);
    } catch (failure) {
      if (deploy && failure.code === "LOST")
        failure.message += ". Show the plan again to check whether the deploy succeeded.";
      setResult({ error: failure });
    }
    outcome.current?.focus();
  }

  const add = (found) =>
    Promise.resolve(found)
      .then((files) => withFiles(draft, files))
      .then(({ yes, ...fields }) => change(fields))
      .catch((failure) => setResult({ error: failure }));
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
    if (!missing.length && !busy) run(false);
  }
  const option = (key, label) => (
    <Check value={!!draft[key]} set={(on) => change({ [key]: on })}>
      <span>
        {label} <code>--{key.replace("_", "-")}</code>
      </span>
    </Check>
  );
  const output = <Output {...{ text, failed, area, plan }} file={shown} isOver={!!deployed} />;
  const offered = (key, label) => (key in draft || text.includes(`--${key.replace("_", "-")}`)) && option(key, label);

  return (
    <>
      {name && !first.text && !deployed && (
        <p class="notice busy">
          The Compose file for {name} is not available{first.problem && `: ${first.problem}`}. Deploy again from{" "}
          <code>{first.project}</code>. A file that you paste here takes over the app, without the variables, files and
          builds that you do not add.
        </p>
      )}
      {stored && <Kept stored={stored} />}
      {isTaken && !busy && (
        <p class="notice warn">
          An app named {target} already exists, and this file would replace its Compose file. Choose another name, or{" "}
          <a href={`#/deploy/${target}`}>update {target}</a>.
        </p>
      )}
      {missing.length > 0 && (
        <p class="notice warn">
          The last deploy used files that are not stored in the cluster: {missing.join(", ")}. Add them again.{" "}
          <button onClick={() => change({ missing: [] })}>Continue without them</button>
        </p>
      )}
      <div class="halves" onDragOver={(e) => e.preventDefault()} onDrop={onDrop}>
        <form onSubmit={onSubmit}>
          <fieldset disabled={busy}>
            <div class="tools">
              <input
                aria-label="App name"
                placeholder="App name (if not set in the file)"
                autocapitalize="off"
                value={draft.stack}
                readOnly={!!stored}
                onInput={(e) => change({ stack: e.target.value.trim() })}
              />
              {others.length > 0 && (
                <select aria-label="File to edit" value={shown} onChange={(e) => setShown(e.target.value)}>
                  {[main, ...others.map((f) => f.name)].map((file) => (
                    <option key={file}>{file}</option>
                  ))}
                </select>
              )}
              <button type="button" onClick={() => picker.current.click()}>
                Add files
              </button>
              {hasPrivate && !opened && may("stack.files") && (
                <button type="button" onClick={open}>
                  Show variables and files
                </button>
              )}
              {!draft.text && !name && (
                <button type="button" onClick={() => change({ text: EXAMPLE })}>
                  Example
                </button>
              )}
              <input ref={picker} type="file" multiple hidden onChange={onPick} />
            </div>
            <Editor
              key={shown}
              area={area}
              aria-label="Compose file"
              placeholder={"Paste a Compose file or\nKubernetes manifests, or drop\nthe file or its directory here."}
              readOnly={!!busy}
              value={shownText}
              set={edit}
              marked={
                failed
                  ? text
                      .split("\n")
                      .filter((line) => !line.startsWith("warning"))
                      .map((line) => lineOf(line, shown))
                  : []
              }
            />
            {added.length > 0 && (
              <div class="tools">
                {added.map((file) => (
                  <button
                    type="button"
                    key={file.name}
                    aria-label={`Remove ${file.name}`}
                    onClick={() => change({ files: draft.files.filter((f) => f !== file) })}
                  >
                    {file.name} ×
                  </button>
                ))}
              </div>
            )}
            {Object.entries({ ...opened?.values, ...draft.values }).map(([key, value]) => (
              <Field
                key={key}
                label={key}
                rows={value.includes("\n") ? 3 : undefined}
                value={value}
                set={(typed) => change({ values: { ...draft.values, [key]: typed } })}
              />
            ))}
            <label>
              {stored ? "Variables to change" : "Variables (.env)"}
              <textarea
                rows="2"
                placeholder="NAME=value"
                spellcheck={false}
                value={draft.env}
                onInput={(e) => change({ env: e.target.value })}
              />
            </label>
            <div>
              {option("pull", "Check registries for newer images")}
              {option("prune", "Remove services that are not in the file")}
              {offered("adopt", "Take over an app that was deployed from another location")}
              {offered("keep_data", "Keep existing volume data")}
              {offered("yes", "Replace or delete the data listed in the plan")}
            </div>
            <button class={plan ? "" : "primary"} disabled={!!cluster.lost || missing.length > 0 || !draft.text}>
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
                  <button
                    class={hasDangers ? "primary danger" : "primary"}
                    disabled={!!cluster.lost || (hasDangers && !accepted)}
                    onClick={() => run(true)}
                  >
                    Deploy {plan.stack}
                  </button>
                )
              )
            }
          >
            <div class="pad" aria-live="polite" aria-busy={!!busy}>
              <Problem error={error} />
              {deployed && <Rollout stack={deployed} />}
              {plan ? (
                <Plan items={plan.items} accepted={!!accepted} setAccepted={(on) => setResult({ text, plan, accepted: on })}>
                  {output}
                </Plan>
              ) : (
                output
              )}
              {busy ? (
                <Empty>Working…</Empty>
              ) : (
                !(plan || deployed || text || error) && (
                  <Empty>Select “Show plan” to preview the changes before you deploy.</Empty>
                )
              )}
            </div>
          </Card>
        </div>
      </div>
    </>
  );
}

export function Deploy({ name }) {
  const draft = useLoad((before) => before ?? loadDraft(name), "draft");
  return (
    <>
      <Head
        title={name ? `Update ${name}` : "Deploy"}
        above={
          <>
            <a href="#/stacks">Apps</a>
            <a href={name ? `#/stacks/${name}` : "#/new"}>{name || "New app"}</a>
          </>
        }
      />
      <Loaded from={draft}>{(first) => <Form name={name} first={first} />}</Loaded>
    </>
  );
}
