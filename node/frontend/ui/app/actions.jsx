// SPDX-License-Identifier: Apache-2.0
// Buttons that change something. Each asks first, and shows a refusal in its dialog, unless it only repeats an attempt.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call, randomId, sleep } from "./api.js";
import { cluster, may, update, useCall, useLoad, within } from "./cluster.js";
import { DangerousChanges, isDangerous, itemsOf } from "./dangers.jsx";
import { count } from "./format.js";
import { Changes, Check, Loaded, Problem, Steps, Words } from "./widgets.jsx";

const UNSURE = ["LOST", "ERR_UNKNOWN", "ERR_TIMEOUT"];
let toastTimer;

export function toast(text) {
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => update({ toast: "" }), 5000);
  update({ toast: text });
}

// What a dialog has done, by the first word of its title. Work that goes on after the call is in the present tense.
const OUTCOMES = {
  Activate: "Activated",
  Add: "Added",
  Back: "Backing",
  Bring: "Bringing",
  Change: "Changed",
  Create: "Created",
  Deploy: "Deploying",
  Drain: "Draining",
  Edit: "Saved",
  Forget: "Forgot",
  Give: "Gave",
  Log: "Logged",
  Move: "Moving",
  Pause: "Paused",
  Promote: "Promoted",
  Publish: "Published",
  Remove: "Removed",
  Restart: "Restarting",
  Restore: "Restoring",
  Resume: "Resumed",
  Revoke: "Revoked",
  Roll: "Rolling",
  Run: "Running",
  Save: "Saved",
  Scale: "Scaling",
  Start: "Starting",
  Stop: "Stopping",
  Sync: "Syncing",
  Undo: "Undoing",
  Verify: "Verifying",
};

function outcomeOf(title) {
  const [word, ...rest] = title.split(" ");
  return Object.hasOwn(OUTCOMES, word) ? [OUTCOMES[word], ...rest].join(" ") : `${title}: requested`;
}

/** Closes the dialog that the clicked button is in. */
const closeDialog = (event) => event.target.closest("dialog").close();

function Modal({ title, onSubmit, dialog, children }) {
  useLayoutEffect(() => dialog.current.showModal(), []);
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={() => dialog.current && update({ dialog: null })}>
      <form onSubmit={onSubmit}>
        <h2 id="dialog-title">{title}</h2>
        {children}
      </form>
    </dialog>
  );
}

/** A dialog that makes no call. `buttons` stand beside Close. */
export const Info = ({ title, buttons, children }) => (
  <Modal title={title} dialog={useRef(null)} onSubmit={(event) => event.preventDefault()}>
    <div class="fields">{children}</div>
    <div class="buttons">
      <button type="button" onClick={closeDialog}>
        Close
      </button>
      {buttons}
    </div>
  </Modal>
);

/**
 * Asks, and then calls `verb` with `request`, or with each of a list.
 *
 *     form       the children are fields, not a sentence
 *     typed      the user must type `subject`
 *     ready      false while the form is incomplete
 *     missingOk  ERR_NOTFOUND counts as success
 *     progress   what to say during a long call
 *     result     `reply => content` to show afterwards; without content, a toast says what happened
 *     done       the text of that toast, where the title does not give it
 */
export function Dialog({ label, subject, title = `${label} ${subject}`, verb, request, children, ...options }) {
  const { danger, typed, ready = true, missingOk, timeout, progress, result, before, after } = options;
  const dialog = useRef(null);
  const [{ busy, error, warned, outcome }, setState] = useState({});
  const [text, setText] = useState("");
  // A request that may have arrived is sent again with the same key, so that it is not done twice.
  const keys = useMemo(() => [], [JSON.stringify(request)]);
  useLayoutEffect(() => void (error && setState({})), [keys]);

  async function submit(event) {
    event.preventDefault();
    setState({ busy: true, warned });
    await before?.();
    let reply;
    for (const [i, one] of [request].flat().entries()) {
      try {
        reply = await call(verb, warned ? { ...one, yes: true } : one, { key: (keys[i] ??= randomId()), timeout });
        if (reply.done === false) return setState({ error: new Error(reply.warning), warned: true });
      } catch (failure) {
        if (missingOk && failure.code === "ERR_NOTFOUND") continue;
        if (UNSURE.includes(failure.code))
          failure.message += ". The request may have succeeded. It is safe to retry from this dialog.";
        else keys[i] = null;
        if (!dialog.current) toast(`${title}: ${failure.message}`);
        return setState({ error: failure, warned });
      }
    }
    const content = dialog.current && result?.(reply);
    if (content) setState({ outcome: content });
    else {
      dialog.current?.close();
      toast(options.done ?? outcomeOf(title));
    }
    after?.(reply);
  }

  if (outcome) return <Info title={title}>{outcome}</Info>;
  return (
    <Modal title={title} dialog={dialog} onSubmit={submit}>
      <div class={options.form && "fields"}>{children}</div>
      {typed && (
        <label>
          Type {subject} to confirm
          <input autocapitalize="off" value={text} onInput={(e) => setText(e.target.value)} />
        </label>
      )}
      {busy && progress && (
        <p class="notice busy" role="status">
          {progress}
        </p>
      )}
      <Problem error={error} />
      <div class="buttons">
        <button type="button" onClick={closeDialog}>
          Cancel
        </button>
        <button class={danger ? "primary danger" : "primary"} disabled={busy || !ready || (typed && text !== subject)}>
          {label}
          {warned && " anyway"}
        </button>
      </div>
    </Modal>
  );
}

/**
 * A button that opens a Dialog, or the form `as`. It is not there for a token that may not call `verb`.
 * What the dialog loads follows the cluster. Its props stay as they were, so that the user confirms what was offered.
 */
export function Action({ as: Form = Dialog, disabled, primary, ...props }) {
  return (
    may(props.verb) && (
      <button
        class={props.danger ? "danger" : primary && "primary"}
        aria-label={props.subject && `${props.label} ${props.subject}`}
        disabled={disabled || !!cluster.lost}
        onClick={() => update({ dialog: <Form key={randomId()} {...props} /> })}
      >
        {props.label}
      </button>
    )
  );
}

/** A button that repeats a call which the user has already asked for, so it does not ask again. */
export function Retry({ verb, request, title }) {
  const [busy, setBusy] = useState(false);
  async function retry() {
    setBusy(true);
    await call(verb, request).then(
      () => toast(outcomeOf(title)),
      (error) => toast(`${title}: ${error.message}`),
    );
    setBusy(false);
  }
  return (
    may(verb) && (
      <button class="primary" disabled={busy || !!cluster.lost} onClick={retry}>
        Try again
      </button>
    )
  );
}

export function Foresight({ request }) {
  // Tasks of other services that wait for a node do so with or without the scaling.
  const unrelated = (item) =>
    request.action === "scale" && item.action === "wait" && !within(item.object, request.name);
  return (
    <div class="card foresight" tabindex="0" role="group" aria-label="Planned changes">
      <Loaded from={useCall("service.foresee", request)}>
        {({ items }) => <Steps items={items.filter((item) => item.action !== "scale" && !unrelated(item))} />}
      </Loaded>
    </div>
  );
}

function Dangers({ request }) {
  const findings = useCall("service.foresee", request).data?.findings ?? [];
  return findings.map((finding) => (
    <p key={finding.message} class="notice bad" role="alert">
      {finding.message}
    </p>
  ));
}

/** The plans are loaded once, so that what the user has confirmed is what runs. */
function RollbackDialog({ name, to = 0, children, ...props }) {
  const isService = name.includes(".");
  const foresee = (more) => call("service.foresee", { action: "rollback", name, revision: to, ...more });
  async function plans() {
    // The node refuses the second where there is no backup to return to.
    const [plain, withData] = await Promise.all([
      foresee().catch((error) => ({ error })),
      !isService && may("stack.rollback_data") && foresee({ with_data: true }).catch(() => null),
    ]);
    // A cluster that is not fully upgraded takes a stack's name for a service's.
    if (!isService && plain.error?.reason === "no_such_service")
      plain.error.message = "Rolling back an app requires version 0.12 on all nodes.";
    return { plain, withData };
  }
  const loading = useLoad((known) => known ?? plans(), name);
  const [{ hasData, confirmed }, setChoice] = useState({ hasData: false, confirmed: false });
  const chosen = loading.data?.[hasData ? "withData" : "plain"];
  const plan = !chosen?.error && chosen;
  const items = plan ? itemsOf(plan) : [];
  const hasDangers = items.some(isDangerous);
  const request = { name, to, on_danger: confirmed ? "accept" : "refuse", planned_index: plan?.index };
  const action = hasData
    ? { verb: "stack.rollback_data", request: { ...request, to: plan.restores }, after: () => (location.hash = `#/stacks/${name}/deploys`) }
    : plan?.index === 0 // not fully upgraded
      ? { verb: "service.act", request: { name, action: "back", revision: to } }
      : { request };
  const target = ({ restores }) =>
    isService ? (to ? `revision ${to}` : "its last good revision") : restores ? `deploy ${restores}` : "its earlier settings";
  const notes = ({ findings, warnings }) =>
    [...new Set([...findings.map((f) => f.message), ...warnings])].filter((text) => !items.some((i) => i.detail === text));
  return (
    <Dialog {...props} {...action} form danger={hasDangers} ready={!!plan && (confirmed || !hasDangers)}>
      <Loaded from={loading}>
        {({ withData }) => (
          <>
            <Problem error={chosen.error} />
            {plan && (
              <p>
                Returns {name} to {target(plan)}
                {hasData ? ", and its volumes to their backup." : ". Data in volumes is not restored."}
              </p>
            )}
            {withData && (
              <Check value={hasData} set={(on) => setChoice({ hasData: on, confirmed: false })}>
                Also restore the data of deploy {withData.restores} from its backup
              </Check>
            )}
            <DangerousChanges items={items} value={confirmed} set={(on) => setChoice({ hasData, confirmed: on })} />
            {plan &&
              notes(plan).map((text) => (
                <p key={text} class="notice warn">
                  <Words text={text} />
                </p>
              ))}
            {plan && (
              <div class="card foresight" tabindex="0" role="group" aria-label="Planned changes">
                <div class="pad">
                  <Changes items={items.filter((item) => !isDangerous(item))} />
                  {children}
                </div>
              </div>
            )}
          </>
        )}
      </Loaded>
    </Dialog>
  );
}

/** Rolls a stack back to the deploy `to`, or a service to that revision. Without `to`, the node picks the last good one. */
export const Rollback = ({ name, subject = name, ...props }) => (
  <Action as={RollbackDialog} verb="stack.rollback" label="Roll back" {...{ name, subject }} {...props} />
);

function Scale({ from, ...props }) {
  const [text, setText] = useState(from);
  const request = { name: props.subject, replicas: Math.trunc(+text) };
  return (
    <Dialog {...props} request={request}>
      <div class="tools">
        From {count(from, "replica")} to
        <button type="button" aria-label="Decrease replicas" onClick={() => setText(Math.max(0, +text - 1))}>
          −
        </button>
        <input
          type="number"
          aria-label="Replicas"
          min="0"
          required
          autofocus
          value={text}
          onInput={(e) => setText(e.target.value)}
        />
        <button type="button" aria-label="Increase replicas" onClick={() => setText(+text + 1)}>
          +
        </button>
      </div>
      <Foresight request={{ ...request, action: "scale", replicas: text === "" ? from : request.replicas }} />
    </Dialog>
  );
}

export const isJob = (service) => service.mode.endsWith("job");

/** A node with a full disk takes no changes, so it has to be told directly to end tasks. As cli/service/full_disk.c. */
async function haltOnFullDisks(services, removing = false) {
  for (const { name: node } of cluster.nodes.filter((n) => n.disk_full && n.status === "up")) {
    const request = { node, services: services.map((s) => s.name) };
    const halt = () => call("service.halt", { ...request, removing }).catch(() => call("service.halt", request));
    for (let i = 0; i < 120 && !(await halt().catch(() => ({ done: true }))).done; i++) await sleep(500);
  }
}

/** The buttons of a service, or of a stack with all its `services`. */
export function ServiceActions({ name, services }) {
  const one = services.find((s) => s.name === name);
  const present = services.filter((s) => !s.removed);
  const stoppable = (s) => !s.stopped && (one || !isJob(s));
  // `fits` only decides whether there is a button. The node chooses the services, and their order.
  const button = (verb, target) => (label, action, fits, text) =>
    present.some(fits) && (
      <Action
        {...{ verb, label }}
        subject={name}
        request={{ ...target, action }}
        before={() => action === "stop" && haltOnFullDisks(present.filter(stoppable))}
      >
        {text}
        {action === "restart" && <Dangers request={{ name, action }} />}
      </Action>
    );
  const act = button("stack.act", { names: [name] });
  const actOnOne = button("service.act", { name });
  return (
    <>
      {one?.mode === "replicated" && (
        <Action as={Scale} verb="service.scale" label="Scale" subject={name} from={one.replicas} />
      )}
      {one && actOnOne("Run", "run", (s) => isJob(s) && !s.stopped, "Runs the job once, now.")}
      {act("Restart", "restart", (s) => !isJob(s) && !s.stopped, "Replaces all tasks with a rolling update.")}
      {one && actOnOne("Pause", "pause", (s) => s.state === "updating", "Pauses the rollout at its current step.")}
      {one && actOnOne("Resume", "resume", (s) => s.state === "paused", "Resumes the paused rollout.")}
      {present.some((s) => !one || s.revision > 1) && <Rollback name={name} />}
      {act("Start", "start", (s) => s.stopped && (one || !isJob(s)), "Starts the tasks of stopped services.")}
      {act("Stop", "stop", stoppable, "Stops all tasks until you start them again. Volumes are kept.")}
      <Action
        danger
        typed
        label="Remove"
        subject={name}
        verb={one ? "service.act" : "stack.remove"}
        request={one ? { name, action: "remove" } : { name }}
        done={`Removing ${name}`}
        before={() => haltOnFullDisks(services, true)}
        after={() => (location.hash = "#/stacks")}
      >
        Stops all tasks and deletes the settings and history. Volumes are kept.
      </Action>
    </>
  );
}
