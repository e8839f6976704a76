// SPDX-License-Identifier: Apache-2.0
// The ways to log in: an invitation, single sign-on, a link from "wherry ui", or a pasted token.
import { useState } from "preact/hooks";
import { call, findToken, logOut, post } from "./api.js";
import { cluster, logIn, refused, update } from "./cluster.js";
import { Problem } from "./widgets.jsx";

let invitation = null; // the secret of the link that was opened, until it is accepted
let identity = ""; // who single sign-on says this is

export const Brand = () => (
  <span class="brand">
    <img src="page/icon.svg" alt="" width="28" height="28" />
    Wherry
  </span>
);

/** "Firefox on Android", for the list of a user's logins. Most browsers also claim to be the later names. */
function browserName() {
  const first = (names) => names.find((name) => navigator.userAgent.includes(name));
  const browser = first(["Firefox", "Edg", "Chrome", "Safari"])?.replace("Edg", "Edge") ?? "a browser";
  const system = first(["Android", "iPhone", "iPad", "Windows", "Mac", "Linux"]);
  return system ? `${browser} on ${system}` : browser;
}

const newLogin = async (token) => (await call("page.login", { browser: browserName() }, { token })).token;

async function acceptInvitation() {
  const token = await newLogin(invitation).catch((error) => {
    if (error.reason === "invalid_token") invitation = null;
    throw error;
  });
  invitation = null;
  localStorage.login = sessionStorage.token = token;
  await logIn(token);
}

async function signOn() {
  sessionStorage.removeItem("loggedOut");
  await logIn(await newLogin(""));
}

/** Also revokes a user's login. If the cluster cannot do that now, this browser still forgets it. */
export async function leave() {
  if (cluster.session.is_login) await call("page.logout", {}, { timeout: 5000 }).catch(() => {});
  logOut();
}

function Card({ action, onSubmit, children, hint }) {
  const [busy, setBusy] = useState(false);
  async function submit(event) {
    event.preventDefault();
    setBusy(true);
    await onSubmit(event.target).catch((error) => update({ refusal: error.message }));
    setBusy(false);
  }
  return (
    <main class="login">
      <form class="card" onSubmit={submit}>
        <h1>
          <Brand />
        </h1>
        {children}
        <Problem error={cluster.refusal && { message: cluster.refusal }} />
        <button class="primary" disabled={busy}>
          {action}
        </button>
        <small>{hint}</small>
      </form>
    </main>
  );
}

export function Login() {
  const [hasToken, setHasToken] = useState(false);
  // An invitation waits for a click, so that neither a mail scanner nor another site can use it.
  if (invitation)
    return (
      <Card action="Accept invitation" onSubmit={acceptInvitation} hint="The link works only once.">
        <p>You are invited to {location.hostname}. This browser will stay logged in.</p>
      </Card>
    );
  if (identity && !hasToken)
    return (
      <Card
        action="Continue"
        onSubmit={signOn}
        hint={
          <button type="button" onClick={() => (setHasToken(true), update({ refusal: "" }))}>
            Use a token
          </button>
        }
      >
        <p>You are signed in as {identity}.</p>
      </Card>
    );
  return (
    <Card
      action="Log in"
      onSubmit={(form) => logIn(form.token.value.trim())}
      hint={
        <>
          Ask an admin for an invitation, or run <code>wherry ui</code> to get a login link.
        </>
      }
    >
      <label>
        Token
        <input
          name="token"
          type="password"
          autocomplete="current-password"
          defaultValue={sessionStorage.token}
          required
          autofocus
        />
      </label>
    </Card>
  );
}

/** `[, kind, secret]` if the address is a link that logs in. */
export const linkInAddress = () => location.hash.match(/^#\/(login|invite)\/([\w-]+)/);

const isUsedUp = (token) =>
  call("page.login", { dry_run: true }, { token }).then(
    () => false,
    (error) => error.reason === "invalid_token",
  );

async function tryToLogIn() {
  const [, kind, secret] = linkInAddress() ?? [];
  if (kind) history.replaceState(null, "", "#/");
  // Only the ingress has single sign-on, and it has only HTTPS.
  if (location.protocol === "https:") ({ identity } = await post("page/identity", {}, { token: await findToken() }));
  // People come back by the link in their mail, long after they have accepted it.
  if (kind === "invite" && !((await findToken()) && (await isUsedUp(secret)))) return (invitation = secret);
  const token = kind === "login" ? (await post("page/login", {}, { token: secret })).token : await findToken();
  if (token) sessionStorage.token = token;
  if (token) await logIn(token);
  else if (identity && !sessionStorage.loggedOut) await signOn();
}

/** Logs in if that needs no click. Otherwise `Login` has to be shown. */
export const startLogin = () => tryToLogIn().catch(refused);
