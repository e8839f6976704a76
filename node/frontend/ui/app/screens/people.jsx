// SPDX-License-Identifier: Apache-2.0
// Who may log in, and the address at which they do.
import { Action, Dialog } from "../actions.jsx";
import { useCall } from "../cluster.js";
import { Copyable, Field, More, useFields } from "../form.jsx";
import { count, moment, plainHost } from "../format.js";
import { Address, Ago, Card, Check, Head, Loaded, Outside, Table, Words } from "../widgets.jsx";
import { DaysField, isComplete, Rights, RightsFields, rightsOf, rightsRequest, ttlOf } from "./rights.jsx";
import { SiteCa } from "./site_ca.jsx";
import { Tokens } from "./tokens.jsx";

const PROVIDERS = ["oauth2-proxy", "authelia", "authentik"];

/** What the node says about a change, or false if that is nothing. */
const warningsOf = ({ warnings }) =>
  warnings.length > 0 &&
  warnings.map((text) => (
    <p key={text} class="notice warn">
      <Words text={text} />
    </p>
  ));

function PublishForm(props) {
  const [v, bind] = useFields({ provider: PROVIDERS[0] });
  const service = v.service?.trim();
  const host = plainHost(v.host);
  const signOn = service ? { forward_auth: service, provider: v.provider } : { no_forward_auth: !!v.noSignOn };
  return (
    <Dialog
      {...props}
      form
      ready={!!host}
      request={{ host, cluster_ca: !!v.ownCa, ...signOn }}
      result={(reply) => (
        <>
          <p>
            The web UI is published at <Outside url={reply.url}>{reply.url}</Outside>
          </p>
          {reply.cluster_ca && <SiteCa />}
          {warningsOf(reply)}
        </>
      )}
    >
      <Field
        label="Host name"
        required
        placeholder="wherry.example.com"
        hint="Point this name at your nodes. It gets a certificate as any other site does."
        {...bind("host")}
      />
      <More>
        <Check {...bind("ownCa")}>Use the cluster's own CA, even for a public name</Check>
        <Field label="Service for single sign-on" placeholder="sso.proxy" {...bind("service")} />
        {service ? (
          <Field label="Provider" options={PROVIDERS.map((p) => [p, p])} {...bind("provider")} />
        ) : (
          <Check {...bind("noSignOn")}>Turn off the single sign-on that it had before</Check>
        )}
      </More>
    </Dialog>
  );
}

const Published = ({ url, forward_auth }) => (
  <Card
    title="Address"
    beside={!url && <Action as={PublishForm} primary verb="page.publish" label="Publish" subject="the web UI" />}
  >
    <div class="pad">
      {url ? (
        <p>
          People log in at{" "}
          <Outside url={url}>
            <Address text={url} />
          </Outside>
          {forward_auth && `, after single sign-on at ${forward_auth}`}
        </p>
      ) : (
        <p>Before you can invite people, the web UI needs a host name at which they can reach it.</p>
      )}
    </div>
  </Card>
);

const invitationOf = ({ name, url, link, expires_ms, replaces }) =>
  link ? (
    <Copyable label={`Send this link to ${name}`} text={link}>
      It works once, until {moment(expires_ms)}.{replaces && " The earlier link works no more."}
    </Copyable>
  ) : (
    <Copyable label={`${name} can now sign in at`} text={url} />
  );

const IdentityField = (props) => (
  <Field
    label="Identity (optional)"
    hint="The email address or user name in single sign-on. With it, the person needs no link."
    {...props}
  />
);

function InviteForm({ hasSignOn, ...props }) {
  const [v, bind] = useFields(rightsOf());
  const request = { name: v.name?.trim(), identity: v.identity?.trim(), ttl_ms: ttlOf(v.days), ...rightsRequest(v) };
  return (
    <Dialog {...props} form ready={isComplete(v)} request={request} result={invitationOf}>
      <Field label="Name" required placeholder="ann" {...bind("name")} />
      <RightsFields {...{ v, bind }} />
      {hasSignOn && <IdentityField {...bind("identity")} />}
      <DaysField {...bind("days")} />
    </Dialog>
  );
}

function ChangeForm({ user, hasSignOn, ...props }) {
  const [v, bind] = useFields({ ...rightsOf(user), identity: user.identity });
  const request = {
    name: user.name,
    ...rightsRequest(v),
    identity: v.identity.trim(),
    set_stacks: true,
    set_domains: true,
    set_identity: true,
  };
  return (
    <Dialog {...props} form label="Save" ready={isComplete(v)} request={request} result={warningsOf}>
      <p>{user.name} stays logged in. Git sources that deploy as this user get the new rights too.</p>
      <RightsFields {...{ v, bind }} />
      {(hasSignOn || user.identity) && <IdentityField {...bind("identity")} />}
    </Dialog>
  );
}

const Buttons = ({ user, name = user.name, url, hasSignOn }) => (
  <div class="buttons">
    {!user.identity && url && (
      <Action verb="user.invite" label="New link" subject={`for ${name}`} request={{ name }} result={invitationOf}>
        Creates a link that logs in one more browser. It replaces a link that is still unused.
      </Action>
    )}
    <Action as={ChangeForm} verb="user.set" label="Change" subject={name} title={`Change ${name}`} {...{ user, hasSignOn }} />
    <Action danger verb="user.remove" label="Remove" subject={name} request={{ name }} result={warningsOf}>
      Revokes all logins of {name}. Apps keep running, but git sources that deploy as this user stop.
    </Action>
  </div>
);

const Users = ({ users, url, forward_auth }) => (
  <Card title="Users">
    <Table
      kind="stacked"
      rows={users}
      empty="Nobody has been invited yet."
      columns={[
        [
          "User",
          (u) => (
            <>
              <b>{u.name}</b>
              <small>{u.identity}</small>
            </>
          ),
          "quarter",
        ],
        ["Rights", (u) => <Rights {...u} />, "line quarter"],
        [
          "Logins",
          (u) => (
            <>
              {count(u.logins.length, "login")}
              {u.invited_until_ms > 0 && <small>has an unused link</small>}
            </>
          ),
          "line",
        ],
        ["", (u) => <Buttons user={u} url={url} hasSignOn={!!forward_auth} />, "actions"],
      ]}
    />
  </Card>
);

function Logins({ users }) {
  const rows = users.flatMap(({ name, logins }) => logins.map((login) => ({ ...login, name })));
  const revoke = ({ id, name, client }) => (
    <div class="buttons">
      <Action danger verb="user.logout" label="Revoke" subject={`login ${id} of ${name}`} request={{ name, login_id: id }}>
        Logs out {client}, and ends its open logs and shells.
      </Action>
    </div>
  );
  return (
    rows.length > 0 && (
      <Card title="Logins">
        <Table
          kind="stacked"
          rows={rows}
          id={(login) => login.id}
          columns={[
            ["User", (login) => <b>{login.name}</b>, "quarter"],
            ["Browser", (login) => login.client, "line quarter"],
            ["Logged in", (login) => <Ago ms={login.created_ms} />, "line"],
            ["", revoke, "actions"],
          ]}
        />
      </Card>
    )
  );
}

export function People() {
  const list = useCall("user.list");
  const { url, forward_auth } = list.data ?? {};
  return (
    <>
      <Head title="People">
        <Action
          as={InviteForm}
          primary={!!url}
          disabled={!url}
          verb="user.invite"
          label="Invite"
          title="Invite a person"
          hasSignOn={!!forward_auth}
        />
      </Head>
      <Loaded from={list}>
        {(data) => (
          <>
            <Published {...data} />
            <Users {...data} />
            <Logins {...data} />
          </>
        )}
      </Loaded>
      <Tokens />
    </>
  );
}
