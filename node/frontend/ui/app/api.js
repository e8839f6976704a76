// SPDX-License-Identifier: Apache-2.0
// Calls to the node that served the page, and the token they carry.
//
// The token stays in sessionStorage, and an invited user's login also in localStorage. Both belong to this origin alone.
// A cookie would also go to the applications on the host's other ports, and a sibling site could make a browser send it.

const tabs = new BroadcastChannel("wherry");

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
export const toHex = (bytes) => Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join("");
export const randomId = () => toHex(crypto.getRandomValues(new Uint8Array(16)));

export function fromHex(hex) {
  const bytes = new Uint8Array(hex.length / 2);
  for (let i = 0; i < bytes.length; i++) bytes[i] = parseInt(hex.slice(2 * i, 2 * i + 2), 16);
  return bytes;
}

/** Resolves once the tab is visible. Hidden tabs ask nothing: a browser has only six connections to a host. */
export async function visible() {
  while (document.hidden) await new Promise((r) => document.addEventListener("visibilitychange", r, { once: true }));
}

// The "file" of a log cursor has 63 bits, more than a JavaScript number. It is a string while it is here.
const parse = (text) => JSON.parse(text.replace(/"file": (-?\d+)/, '"file": "$1"'));
const stringify = (request) => JSON.stringify(request).replace(/"file":"(-?\d+)"/, '"file":$1');

/** Rejects with an Error whose `code` is the node's ("ERR_DENIED"), or "LOST" when No response from the node. */
export async function post(path, request, { token = sessionStorage.token, key, timeout = 40000, keepalive } = {}) {
  let response, reply;
  try {
    response = await fetch(path, {
      method: "POST",
      headers: {
        ...(token && { Authorization: `Bearer ${token}` }),
        "Content-Type": "application/json",
        ...(key && { "Idempotency-Key": key }),
      },
      body: stringify(request),
      signal: AbortSignal.timeout(timeout),
      keepalive,
      redirect: "manual",
    });
    reply = parse(await response.text());
  } catch {
    if (response?.type === "opaqueredirect" || response?.status === 401)
      throw Object.assign(new Error("Your single sign-on has ended. Reload the page"), { code: "SIGNED_OUT" });
    throw Object.assign(new Error("No response from the node"), { code: "LOST" });
  }
  if (!response.ok)
    throw Object.assign(new Error(reply.error?.message ?? response.statusText), {
      code: reply.error?.code,
      reason: reply.error?.reason,
    });
  return reply;
}

/** Call a verb of cluster/api/api.h. Reads use the node's own copy, which the page follows. `whole` keeps specs whole. */
export const call = (verb, request = {}, options = {}) =>
  post(`v1/${verb}?stale=1${options.whole ? "" : "&short=1"}`, request, options);

/** The tab's token. A new tab gets it from one that is logged in. */
export async function findToken() {
  if (localStorage.login) sessionStorage.token ??= localStorage.login;
  if (!sessionStorage.token) tabs.postMessage({ wanted: true });
  for (let i = 0; i < 10 && !sessionStorage.token; i++) await sleep(20);
  return sessionStorage.token;
}

/** Drop the tab's token, which the cluster no longer accepts. */
export function dropToken() {
  if (localStorage.login === sessionStorage.token) localStorage.removeItem("login");
  sessionStorage.removeItem("token");
}

function forget() {
  dropToken();
  sessionStorage.clear();
  sessionStorage.loggedOut = true; // or single sign-on would log it in again at once
  location.reload();
}

/** Log out every tab. */
export function logOut() {
  tabs.postMessage({ out: true });
  forget();
}

tabs.onmessage = ({ data }) => {
  if (data.out) forget();
  else if (data.token) sessionStorage.token ??= data.token;
  else if (sessionStorage.token) tabs.postMessage({ token: sessionStorage.token });
};
