// SPDX-License-Identifier: Apache-2.0
// What every screen knows of the cluster. One long poll waits for its state to change; then everything shown is read again.
import { createContext } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { call, dropToken, sleep, visible } from "./api.js";

const WAIT_MS = 5000;
const PATIENCE_MS = 12000;
const REFRESH_MS = 20000; // health also changes without the state: disks fill, certificates age
const LOGIN_OVER = "Your login was revoked or has expired.";

export const cluster = {
  session: null, // null: not logged in
  refusal: "", // why not
  verbs: [],
  status: null,
  nodes: [],
  services: [],
  outdated: [],
  version: 0, // counts readings
  heardAt: 0,
  lost: null, // the error, while the node does not serve us
  dialog: null,
  toast: "",
  onChange() {},
};

export function update(fields) {
  Object.assign(cluster, fields);
  cluster.onChange();
}

/** Preact skips elements that it has drawn before, such as a dialog's children. This tells their useLoad() of a change. */
export const Reading = createContext();

/** Only decides what is offered; the node checks every call. */
export const may = (verb) => cluster.verbs.includes(verb);

/** True when `name` is `scope` or part of it, as "shop.web.2" is of "shop". */
export const within = (name, scope) => !scope || name === scope || name.startsWith(`${scope}.`);

async function read() {
  const options = { timeout: PATIENCE_MS };
  // First, so that the lists are at least as new as its index.
  const status = await call("cluster.status", {}, options);
  const [{ nodes }, { services }] = await Promise.all([
    call("node.list", {}, options),
    call("service.list", {}, options),
  ]);
  update({ status, nodes, services, version: cluster.version + 1, heardAt: Date.now(), lost: null });
}

const newer = { revisions: "", at: 0, busy: false };

/** The node remembers what registries said. It is asked again after a deploy, and every hour. */
async function findNewer() {
  const revisions = cluster.services.map((s) => `${s.id}.${s.revision}`).join();
  if (newer.busy || !may("image.outdated") || (revisions === newer.revisions && Date.now() - newer.at < 3600000))
    return;
  newer.busy = true;
  const { images } = await call("image.outdated", { cached: true }).catch(() => ({}));
  Object.assign(newer, {
    revisions,
    busy: false,
    at: !images || images.some((i) => i.state === "pending") ? 0 : Date.now(),
  });
  if (images) update({ outdated: images });
}

async function waitForChange() {
  const after = cluster.status.index;
  for (const end = Date.now() + REFRESH_MS; Date.now() < end && !document.hidden;) {
    const { index } = await call("cluster.wait", { after, wait_ms: WAIT_MS }, { timeout: PATIENCE_MS });
    cluster.heardAt = Date.now();
    if (index !== after) return;
  }
}

/** Go to the login screen, which says why. */
export function refused(error) {
  const isLogin = cluster.session?.is_login || (localStorage.login && localStorage.login === sessionStorage.token);
  const isOver = error.reason === "invalid_token";
  if (isOver) dropToken();
  update({ session: null, dialog: null, refusal: isOver && isLogin ? LOGIN_OVER : error.message });
}

/** An admin may change a user who is logged in. */
async function followRights() {
  const session = await call("cluster.session");
  if (session.role !== cluster.session.role || `${session.stacks}` !== `${cluster.session.stacks}`)
    update({ session, verbs: (await call("page.rights")).verbs });
}

async function follow() {
  for (let failures = 0; ;) {
    try {
      if (!failures) await waitForChange();
      await visible();
      const began = Date.now();
      await Promise.all([read(), cluster.session.is_login && followRights()]);
      failures = 0;
      findNewer();
      await sleep(Math.min(3000, 400 + 4 * (Date.now() - began))); // a busy node is asked less often
    } catch (error) {
      if (error.code === "SIGNED_OUT") return location.reload();
      if (error.code === "ERR_DENIED") return refused(error);
      if (failures) update({ lost: error });
      await sleep(Math.min(5000, 250 * 2 ** failures++));
    }
  }
}

export async function logIn(token) {
  const session = await call("cluster.session", {}, { token });
  sessionStorage.token = token;
  const [{ verbs }] = await Promise.all([call("page.rights"), read()]);
  update({ session, verbs, refusal: "" });
  follow();
  findNewer();
}

/**
 * `{data, error, reload}` of `load(dataBefore)`. It runs again when the cluster changes, or else `every` so many ms,
 * never twice at once. Data outlasts a failure, but not a change of `key`.
 */
export function useLoad(load, key, every) {
  const [, redraw] = useState();
  useContext(Reading);
  const ref = useRef(null);
  if (ref.current?.key !== key) ref.current = { key };
  const state = ref.current;
  state.load = load;
  state.reload = async () => {
    state.due = true;
    if (state.busy) return;
    state.busy = true;
    while (state.due && !state.gone && !cluster.lost) {
      await visible();
      state.due = false;
      try {
        state.data = await state.load(state.data);
        state.error = null;
      } catch (error) {
        state.error = error;
      }
      redraw({});
    }
    state.busy = false;
  };
  useEffect(() => () => (state.gone = true), [key]);
  useLayoutEffect(() => void state.reload(), [key, every ? !cluster.lost : cluster.version]);
  useEffect(() => {
    const timer = every && setInterval(state.reload, every);
    return () => clearInterval(timer);
  }, [key, every]);
  return state;
}

export const useCall = (verb, request, options) =>
  useLoad(() => call(verb, request, options), verb + JSON.stringify(request));

/** As useCall(), but only once, so that the user confirms what was shown. It waits until there is a `request`. */
export const usePlan = (verb, request, options) =>
  useLoad((known) => known ?? (request ? call(verb, request, options) : null), verb + JSON.stringify(request));

/** `ask(name)` for each node, three at a time: `[{node, ...reply}]`, or `{node, error}` for one that did not answer. */
export async function askNodes(nodes, ask) {
  const answers = [];
  const queue = nodes.entries();
  async function work() {
    for (const [i, { name, status }] of queue) {
      const reply =
        status === "up" ? await ask(name).catch((error) => ({ error })) : { error: new Error("node is down") };
      answers[i] = { ...reply, node: name };
    }
  }
  await Promise.all([work(), work(), work()]);
  // If our own node is gone, what was shown is better than a list of errors.
  if (answers.some((a) => a.error?.code === "LOST") && answers.every((a) => a.error)) throw answers[0].error;
  return answers;
}
