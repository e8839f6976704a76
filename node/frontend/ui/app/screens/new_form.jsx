// SPDX-License-Identifier: Apache-2.0
// What the forms for a new app share: their frame, their fields, and the way of a project to the cluster.
import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "../api.js";
import { cluster } from "../cluster.js";
import { envEntries } from "../edit/env_file.js";
import { expand, partsOf } from "../edit/template.js";
import { Field } from "../form.jsx";
import { Card, Head, Problem, Words } from "../widgets.jsx";

/** By the name of a new app, the warnings that its progress page repeats. */
export const firstWarnings = new Map();

export function showProgress(name, warnings) {
  firstWarnings.set(name, [...new Set(warnings)]);
  location.hash = `#/new/app/${name}`;
}

export const Notices = ({ of = [], kind = "warn" }) =>
  of.map((text) => (
    <p class={`notice ${kind}`} key={text}>
      <Words text={text} />
    </p>
  ));

const messagesIn = (output, kinds) => [...output.matchAll(new RegExp(`^(?:${kinds}): (.*)`, "gm"))].map((m) => m[1]);

/** Runs a job of node/frontend/ui/compose_upload.h. It rejects with what a failed one has said. */
export async function runJob(verb, request, onOutput) {
  const { job } = await call(verb, request);
  for (;;) {
    const progress = await call("compose.progress", { job, wait_ms: 1000 });
    const { done, status, text } = progress;
    if (done && status === 0) return { ...progress, warnings: messagesIn(text, "wherry: warning|wherry|warning") };
    if (done) throw new Error(messagesIn(text, "wherry|error").join("\n") || `The job ended with status ${status}.`);
    onOutput?.(text);
  }
}

/**
 * Plans the `{text, files}` of a new app, and deploys them. With `risks`, or if the plan has findings, it returns
 * `{risks, accept}` instead, for NewForm to ask.
 */
export async function deployNew(stack, { text, files, risks = [], warnings = [] }, report) {
  const request = { stack, text, files, is_new: true, store_files: true };
  report("Checking the plan…");
  const planned = await runJob("compose.start", request);
  async function accept() {
    report("Deploying…");
    const deploy = { ...request, deploy: true, planned_index: planned.index };
    const deployed = await runJob("compose.start", deploy, (output) => report("Deploying…", output));
    showProgress(stack, [...warnings, ...deployed.warnings]);
  }
  const findings = JSON.parse(planned.plan).filter((item) => ["dangerous", "data"].includes(item.action));
  const all = [...risks, ...findings.map((item) => `${item.object}: ${item.detail}`)];
  return all.length > 0 ? { risks: all, accept } : accept();
}

/** The values by name that `text` has as an env file. It throws where a part of a value would get lost. */
export function variablesIn(text = "") {
  const values = new Map();
  const invalid = (name, why) => new Error(`Invalid variable “${name.slice(0, 40)}”: ${why}`);
  let rest = text;
  for (const { name, template, at, start, end } of envEntries(text)) {
    if (template === null || !/^[A-Za-z_]\w*$/.test(name)) throw invalid(name, "expected NAME=value");
    if (/^(["'])(?![^]*\1$)/.test(text.slice(start, end))) throw invalid(name, "its quote is not closed");
    const unset = partsOf(template).find((part) => part.name && !/[-+]/.test(part.operator) && !values.has(part.name));
    if (unset) throw new Error(`${name} uses $${unset.name}, which is not set. To keep a $, put the value in single quotes.`);
    values.set(name, expand(template, (other) => values.get(other)));
    rest = rest.slice(0, at) + " ".repeat(end - at) + rest.slice(end);
  }
  const stray = rest.match(/^\s*([^#\s].*)/m);
  if (stray) throw invalid(stray[1], "expected NAME=value");
  return values;
}

/** A token that is limited to stacks can use only their names. */
export const firstName = (wish = "") => {
  const { stacks } = cluster.session;
  if (!stacks.length) return wish;
  return stacks.find((name) => !name.includes("*") && !cluster.services.some((s) => s.stack === name)) ?? "";
};

export function NameField(props) {
  const { stacks } = cluster.session;
  const rule = "Lower-case letters, digits, “-” and “_”.";
  const hint = stacks.length ? `You can use ${stacks.join(", ")}.` : rule;
  return <Field label="Name" required pattern="\s*[a-z0-9][a-z0-9_\-]{0,62}\s*" title={rule} hint={hint} {...props} />;
}

export const DomainField = ({ without, ...props }) => (
  <Field
    label="Domain"
    placeholder="app.example.com"
    inputmode="url"
    hint={`A public name gets a certificate from Let's Encrypt, whose terms you accept with it. ${without}`}
    {...props}
  />
);

export const PortField = (props) => <Field label="Port" type="number" min="1" max="65535" {...props} />;
export const VariablesField = ({ hint = "", ...props }) => (
  <Field
    label="Variables"
    rows="3"
    placeholder="NAME=value"
    hint={`One on each line, as in a .env file. ${hint}`}
    {...props}
  />
);

export const ABOVE = (
  <>
    <a href="#/stacks">Apps</a>
    <a href="#/new">New app</a>
  </>
);

/** `create(report)` makes the app from `values`, and may return a question as deployNew() does. */
export function NewForm({ title, above, values, create, label = "Deploy", children }) {
  const [{ busy, output, error, risks, accept }, setState] = useState({});
  const outcome = useRef(null);
  // An answer holds only for what was asked about.
  useEffect(() => setState((state) => (state.accept ? {} : state)), [values]);
  // Below a long form, the answer would be out of sight.
  useEffect(() => void ((error || accept) && outcome.current.scrollIntoView({ block: "nearest" })), [error, accept]);

  async function run(step) {
    setState({ busy: "Working…" });
    outcome.current.focus(); // the button is disabled now
    try {
      setState((await step((busy, output) => setState({ busy, output }))) ?? {});
    } catch (failure) {
      if (failure.code === "LOST") failure.message += ". Look under Apps whether it was created before you try again.";
      setState({ error: failure });
    }
  }
  function onSubmit(event) {
    event.preventDefault();
    run(create);
  }

  return (
    <>
      <Head title={title} above={above ?? ABOVE} />
      <form class="new-form" onSubmit={onSubmit}>
        <Card>
          <fieldset class="pad" disabled={!!busy}>
            {children}
            {!accept && (
              <button class="primary" disabled={!!cluster.lost}>
                {label}
              </button>
            )}
          </fieldset>
        </Card>
        <div class="fields" ref={outcome} tabindex="-1" aria-live="polite">
          {busy && <p class="notice busy">{busy}</p>}
          {output && <pre class="card output">{output.trimEnd().split("\n").slice(-20).join("\n")}</pre>}
          <Problem error={error} />
          {accept && (
            <>
              <b>Nothing is deployed yet. Read this first:</b>
              <Notices of={risks} kind="bad" />
              <button type="button" class="primary danger" onClick={() => run(accept)}>
                {label} anyway
              </button>
            </>
          )}
        </div>
      </form>
    </>
  );
}
