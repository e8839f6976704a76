// SPDX-License-Identifier: Apache-2.0
// The logins with which all nodes pull private images.
import { Action, Dialog } from "../actions.jsx";
import { useCall } from "../cluster.js";
import { Field, useFields } from "../form.jsx";
import { Card, Head, Loaded, State, Table } from "../widgets.jsx";

function LoginForm({ old, ...props }) {
  const [v, bind] = useFields({ name: old?.name, username: old?.username });
  const username = v.username?.trim(); // an empty one would log out
  return (
    <Dialog
      {...props}
      form
      ready={!!username}
      progress="Checking the login with the registry…"
      request={{ name: v.name?.trim(), set_login: true, check: true, username, password: v.password }}
    >
      {!old && (
        <Field label="Registry" required hint="Its host name, such as docker.io or ghcr.io." {...bind("name")} />
      )}
      <Field label="User name" required {...bind("username")} />
      <Field
        label="Password or access token"
        type="password"
        required
        hint="It is stored encrypted, and never shown again."
        {...bind("password")}
      />
    </Dialog>
  );
}

const Login = ({ login, username }) =>
  login === "due" ? (
    <>
      <State is="lost" /> The password of {username} was lost in a restore. Log in again.
    </>
  ) : username ? (
    `Logged in as ${username}`
  ) : (
    <small>Not logged in</small>
  );

const settingsOf = ({ plain_http, ca, mirrors }) =>
  [plain_http && "plain HTTP", ca && "its own CA", ...mirrors.map((url) => `mirror ${url}`)].filter(Boolean).join(", ");

const Buttons = ({ registry, name = registry.name }) => (
  <div class="buttons">
    <Action as={LoginForm} verb="registry.set" label="Log in" subject={`to ${name}`} old={registry} />
    {registry.username && (
      <Action danger verb="registry.set" label="Log out" subject={`of ${name}`} request={{ name, set_login: true }}>
        Nodes can then no longer pull its private images. Running tasks are not affected.
      </Action>
    )}
  </div>
);

export const Registries = () => (
  <>
    <Head title="Registries">
      <Action as={LoginForm} primary verb="registry.set" label="Log in" subject="to a registry" />
    </Head>
    <Card>
      <Loaded from={useCall("registry.list")}>
        {({ registries }) => (
          <Table
            kind="stacked"
            rows={registries}
            empty="No registry logins yet. Log in to use private images."
            columns={[
              [
                "Registry",
                (r) => (
                  <>
                    <b>{r.name}</b>
                    <small>{settingsOf(r)}</small>
                  </>
                ),
              ],
              ["Login", (r) => <Login {...r} />, "line"],
              ["", (r) => <Buttons registry={r} />, "actions"],
            ]}
          />
        )}
      </Loaded>
    </Card>
  </>
);
