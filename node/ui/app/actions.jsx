// SPDX-License-Identifier: Apache-2.0
// Buttons that change something. Each asks first, and shows a refusal in its dialog.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call, randomId, sleep } from "./api.js";
import { cluster, may, update, useCall } from "./cluster.js";
import { count } from "./format.js";
import { Loaded, Problem, Steps } from "./widgets.jsx";

const UNSURE = ["LOST", "ERR_UNKNOWN", "ERR_TIMEOUT"];
let toastTimer;

export function toast(text) {
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => update({ toast: "" }), 5000);
  update({ toast: text });
}

function Dialog({
  label,
  subject,
  title = `${label} ${subject}`,
  verb,
  request,
  danger,
  typed,
  before,
  after,
  children,
}) {
  const dialog = useRef(null);
  const [{ busy, error, warned }, setState] = useState({});
  const [text, setText] = useState("");
  // A request that may have arrived is sent again with the same key, so that it is not done twice.
  const keys = useMemo(() => [], [JSON.stringify(request)]);
  useLayoutEffect(() => dialog.current.showModal(), []);

  async function submit(event) {
    event.preventDefault();
    setState({ busy: true, warned });
    await before?.();
    for (const [i, one] of [request].flat().entries()) {
      try {
        const reply = await call(verb, warned ? { ...one, yes: true } : one, { key: (keys[i] ??= randomId()) });
        if (reply.done === false) return setState({ error: new Error(reply.warning), warned: true });
      } catch (failure) {
        if (UNSURE.includes(failure.code))
          failure.message += ". The request may have succeeded. It is safe to retry from this dialog.";
        else keys[i] = null;
        if (!dialog.current) toast(`${title}: ${failure.message}`);
        return setState({ error: failure, warned });
      }
    }
    dialog.current?.close();
    toast(`${title}: accepted`);
    after?.();
  }

  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={() => dialog.current && update({ dialog: null })}>
      <form onSubmit={submit}>
        <h2 id="dialog-title">{title}</h2>
        <div>{children}</div>
        {typed && (
          <label>
            Type {subject} to confirm
            <input autocapitalize="off" value={text} onInput={(e) => setText(e.target.value)} />
          </label>
        )}
        <Problem error={error} />
        <div class="buttons">
          <button type="button" onClick={() => dialog.current.close()}>
            Cancel
          </button>
          <button class={danger ? "primary danger" : "primary"} disabled={busy || (typed && text !== subject)}>
            {label}
            {warned && " anyway"}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** Calls `verb` with `request`, or with each of a list. It is not there for a token that may not. */
export function Action({ as: Form = Dialog, disabled, ...props }) {
  return (
    may(props.verb) && (
      <button
        class={props.danger && "danger"}
        aria-label={`${props.label} ${props.subject}`}
        disabled={disabled || !!cluster.lost}
        onClick={() => update({ dialog: <Form key={randomId()} {...props} /> })}
      >
        {props.label}
      </button>
    )
  );
}

export function Foresight({ request }) {
  return (
    <div class="card foresight" tabindex="0" role="group" aria-label="Planned changes">
      <Loaded from={useCall("service.foresee", request)}>
        {({ items }) => <Steps items={items.filter((item) => item.action !== "scale")} />}
      </Loaded>
    </div>
  );
}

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

/** A node with a full disk takes no changes, so it has to be told directly to end tasks. As cli/service/stop_on_full_disk.c. */
async function haltOnFullDisks(services) {
  for (const { name: node } of cluster.nodes.filter((n) => n.disk_full && n.status === "up")) {
    const halt = () => call("service.halt", { node, services: services.map((s) => s.name) });
    for (let i = 0; i < 120 && !(await halt().catch(() => ({ done: true }))).done; i++) await sleep(500);
  }
}

/** The buttons of a service, or of a stack with all its `services`. */
export function ServiceActions({ name, services }) {
  const one = services.find((s) => s.name === name);
  const act = (label, action, fits, text) => {
    const request = services.filter((s) => !s.removed && fits(s)).map((s) => ({ name: s.name, action }));
    return (
      request.length > 0 && (
        <Action
          verb="service.act"
          label={label}
          subject={name}
          request={request}
          before={() => action === "stop" && haltOnFullDisks(request)}
        >
          {text}
        </Action>
      )
    );
  };
  return (
    <>
      {one?.mode === "replicated" && (
        <Action as={Scale} verb="service.scale" label="Scale" subject={name} from={one.replicas} />
      )}
      {one && act("Run", "run", (s) => isJob(s) && !s.stopped, "Runs the job once, now.")}
      {act("Restart", "restart", (s) => !isJob(s) && !s.stopped, "Replaces all tasks with a rolling update.")}
      {one && act("Pause", "pause", (s) => s.state === "updating", "Pauses the rollout at its current step.")}
      {one && act("Resume", "resume", (s) => s.state === "paused", "Resumes the paused rollout.")}
      {one &&
        act(
          "Roll back",
          "back",
          (s) => s.revision > 1,
          "Rolls back to the last fully deployed revision. To pick another one, use the History tab.",
        )}
      {act("Start", "start", (s) => s.stopped, "Starts the tasks of stopped services.")}
      {act(
        "Stop",
        "stop",
        (s) => !s.stopped && (one || !isJob(s)),
        "Stops all tasks until you start them again. Volumes are kept.",
      )}
      <Action
        danger
        typed
        label="Remove"
        subject={name}
        verb={one ? "service.act" : "stack.remove"}
        request={one ? { name, action: "remove" } : { name }}
        before={() => haltOnFullDisks(services)}
        after={() => (location.hash = "#/stacks")}
      >
        Stops all tasks and deletes the settings and history. Volumes are kept.
      </Action>
    </>
  );
}
