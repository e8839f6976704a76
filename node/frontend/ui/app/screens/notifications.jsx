// SPDX-License-Identifier: Apache-2.0
// Notifiers: where the cluster reports its problems.
import { Action, Dialog } from "../actions.jsx";
import { useCall } from "../cluster.js";
import { Field, listOf, More, useFields } from "../form.jsx";
import { count, span } from "../format.js";
import { Ago, Card, Check, Head, Loaded, State, Table, Words } from "../widgets.jsx";

// `to` and `secret` are the labels of the fields that a kind has.
const KINDS = {
  ntfy: { title: "ntfy", url: "https://ntfy.sh/TOPIC", secret: "Access token (optional)" },
  mail: { title: "Email", url: "smtp://mail.example.com:587", to: "Recipients", secret: "Password (optional)" },
  slack: { title: "Slack", url: "https://hooks.slack.com/services/KEY" },
  discord: { title: "Discord", url: "https://discord.com/api/webhooks/ID/KEY" },
  telegram: { title: "Telegram", url: "https://api.telegram.org/botTOKEN", to: "Chat ID" },
  matrix: { title: "Matrix", url: "https://matrix.example.com", to: "Room ID", secret: "Access token" },
  gotify: { title: "Gotify", url: "https://push.example.com", secret: "Application token" },
  webhook: { title: "Webhook", url: "https://example.com/hook", secret: "Bearer token (optional)" },
};

function requestOf(v, replace) {
  const kind = KINDS[v.kind];
  const quiet = v.quiet?.trim();
  return {
    name: v.name?.trim(),
    kind: v.kind,
    replace,
    address: {
      url: v.url?.trim(),
      ca: v.ca,
      ...(kind.to && { to: listOf(v.to) }),
      ...(kind.secret && { secret: v.secret }),
      ...(v.kind === "mail" && { username: v.username?.trim(), from: v.from?.trim() }),
    },
    rules: {
      stacks: listOf(v.stacks),
      after_ms: Math.round(v.after * 1000),
      ...(quiet && { quiet, time_zone: v.zone.trim(), wake: !!v.wake }),
    },
  };
}

function NotifierForm({ old, ...props }) {
  const [v, bind] = useFields({
    name: old?.name,
    kind: old?.kind ?? "ntfy",
    stacks: old?.rules.stacks.join(", "),
    after: (old?.rules.after_ms ?? 60000) / 1000,
    quiet: old?.rules.quiet,
    zone: old?.rules.quiet ? old.rules.time_zone : Intl.DateTimeFormat().resolvedOptions().timeZone,
    wake: old?.rules.wake,
  });
  const kind = KINDS[v.kind];
  return (
    <Dialog {...props} form label={old ? "Save" : "Add"} request={requestOf(v, !!old)}>
      {old && <p>The cluster never shows a notifier's URL, recipients or credentials, so enter them again.</p>}
      <Field label="Type" options={Object.entries(KINDS).map(([id, k]) => [id, k.title])} {...bind("kind")} />
      <Field label="URL" required placeholder={kind.url} hint="It is stored encrypted." {...bind("url")} />
      {kind.to && <Field label={kind.to} required {...bind("to")} />}
      {v.kind === "mail" && <Field label="User name (optional)" {...bind("username")} />}
      {kind.secret && <Field label={kind.secret} type="password" required={v.kind === "matrix"} {...bind("secret")} />}
      {!old && <Field label="Name (optional)" placeholder={v.kind} {...bind("name")} />}
      <More>
        {v.kind === "mail" && <Field label="Sender" {...bind("from")} />}
        <Field label="Apps" hint="Leave it empty to report on the whole cluster." {...bind("stacks")} />
        <Field
          label="Seconds before a problem is reported"
          type="number"
          min="1"
          max="86400"
          step="any"
          {...bind("after")}
        />
        <Field label="Quiet hours" placeholder="22:00-07:00" {...bind("quiet")} />
        {v.quiet && (
          <>
            <Field label="Time zone" {...bind("zone")} />
            <Check {...bind("wake")}>Report anything broken during quiet hours too</Check>
          </>
        )}
        <Field label="Additional CA certificate (PEM)" rows="3" {...bind("ca")} />
      </More>
    </Dialog>
  );
}

const Rules = ({ stacks, after_ms, quiet, time_zone }) => (
  <>
    {stacks.length ? `Problems of ${stacks.join(", ")}` : "All problems"}
    <small>after {span(after_ms)}</small>
    {quiet && (
      <small>
        quiet {quiet} ({time_zone || "UTC"})
      </small>
    )}
  </>
);

const LastMessage = ({ state, problem, at_ms }) =>
  at_ms > 0 || problem ? (
    <>
      <State is={state} /> <Ago ms={at_ms} />
      <small>
        <Words text={problem} />
      </small>
    </>
  ) : (
    <small>No problem reported yet</small>
  );

const Buttons = ({ notifier, name = notifier.name }) => (
  <div class="buttons">
    <Action
      verb="notify.test"
      label="Test"
      subject={name}
      request={{ name }}
      timeout={120000}
      result={() => `${notifier.host} accepted the test message.`}
    >
      Sends a test message to {notifier.host}.
    </Action>
    <Action as={NotifierForm} verb="notify.add" label="Edit" subject={name} title={`Edit ${name}`} old={notifier} />
    <Action danger verb="notify.remove" label="Remove" subject={name} request={{ name }}>
      Problems will no longer be reported to {notifier.host}.
    </Action>
  </div>
);

function OpenAlerts({ notifiers }) {
  const rows = notifiers.flatMap((n) => n.alerts.map((alert) => ({ ...alert, notifier: n.name })));
  return (
    rows.length > 0 && (
      <Card title="Reported problems" beside={<small>{count(rows.length, "open problem")}</small>}>
        <Table
          kind="findings"
          rows={rows}
          id={(_, i) => i}
          columns={[
            ["Severity", (a) => <State is={a.level} />, "tight"],
            [
              "Problem",
              (a) => (
                <>
                  <b>{a.about}</b> <Words text={a.text} />
                  <small>
                    {a.notifier} · began <Ago ms={a.since_ms} />
                  </small>
                </>
              ),
            ],
          ]}
        />
      </Card>
    )
  );
}

export const Notifications = () => (
  <>
    <Head title="Notifications">
      <Action as={NotifierForm} primary verb="notify.add" label="Add notifier" title="Add notifier" />
    </Head>
    <Loaded from={useCall("notify.list")}>
      {({ notifiers }) => (
        <>
          <Card>
            <Table
              kind="stacked"
              rows={notifiers}
              empty="Nobody is told when something breaks. Add a notifier to get a message by email, chat or webhook."
              columns={[
                [
                  "Notifier",
                  (n) => (
                    <>
                      <b>{n.name}</b>
                      <small>
                        {KINDS[n.kind]?.title ?? n.kind} · {n.host}
                      </small>
                    </>
                  ),
                  "quarter",
                ],
                ["Reports", (n) => <Rules {...n.rules} />, "line quarter"],
                ["Last message", (n) => <LastMessage {...n} />, "line"],
                ["", (n) => <Buttons notifier={n} />, "actions"],
              ]}
            />
          </Card>
          <OpenAlerts notifiers={notifiers} />
        </>
      )}
    </Loaded>
  </>
);
