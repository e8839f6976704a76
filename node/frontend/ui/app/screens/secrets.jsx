// SPDX-License-Identifier: Apache-2.0
// Secrets: their names and users. No call returns a value.
import { useState } from "preact/hooks";
import { Action, Dialog } from "../actions.jsx";
import { toHex } from "../api.js";
import { cluster, may, useCall } from "../cluster.js";
import { Copyable, Field, useFields } from "../form.jsx";
import { byName, bytes, matches } from "../format.js";
import { Ago, Card, Check, Filter, Head, Loaded, Name, Problem, State, Table } from "../widgets.jsx";

const BYTES_MAX = 500 << 10; // as CONTENT_BYTES_MAX

function SecretForm({ old, ...props }) {
  const [v, bind] = useFields({ name: old?.name ?? "", value: "" });
  const [file, setFile] = useState(null);
  async function onPick({
    target: {
      files: [picked],
    },
  }) {
    if (!picked) return setFile(null);
    if (picked.size > BYTES_MAX)
      return setFile({ error: new Error(`The file is too large (limit ${bytes(BYTES_MAX)}).`) });
    setFile(
      await picked.arrayBuffer().then(
        (data) => ({ data: new Uint8Array(data) }),
        (error) => ({ error }),
      ),
    );
  }
  // A password field would silently drop the line breaks of a key.
  function onPaste(event) {
    const text = event.clipboardData.getData("text");
    if (!text.trim().includes("\n")) return;
    event.preventDefault();
    bind("lines").set(true);
    bind("value").set(text);
  }
  const data = file ? file.data : new TextEncoder().encode(v.value);
  return (
    <Dialog
      {...props}
      form
      label="Save"
      request={{ kind: "secret", name: v.name.trim(), data: toHex(data ?? []), update: !!old }}
      ready={!!data?.length}
      result={({ same }) => same && "The secret already has this value. Nothing was changed."}
    >
      {!old && (
        <Field label="Name" required hint="A Compose file uses it as a secret with external: true." {...bind("name")} />
      )}
      {old?.generated && (
        <p class="notice warn">
          If this is a database's password, change it in the database first. A database keeps the password of its first
          start.
        </p>
      )}
      {!file && (
        <>
          <Field label="Value" {...(v.lines ? { rows: 5 } : { type: "password", onPaste })} {...bind("value")} />
          <Check {...bind("lines")}>Show the value, and allow several lines</Check>
        </>
      )}
      <label>
        Or read it from a file
        <input type="file" onChange={onPick} />
      </label>
      <Problem error={file?.error} />
      <p>
        The value is stored encrypted, and is not shown again.
        {old?.services.length > 0 && ` Saving starts a rolling update of ${old.services.join(", ")}.`}
      </p>
    </Dialog>
  );
}

/** A stack's own secrets change with its Compose file, unless they are generated. */
const buttonsOf = (secret, name = secret.name) =>
  (secret.stack ? secret.generated : may("content.set")) && (
    <div class="buttons">
      <Action as={SecretForm} verb="content.set" label="Change" subject={name} title={`Change ${name}`} old={secret} />
      {!secret.services.length && (
        <Action danger typed verb="content.remove" label="Remove" subject={name} request={{ kind: "secret", name }}>
          Permanently deletes the secret and its earlier versions.
          {secret.generated && " Data that it protects, such as a database, may become inaccessible."}
        </Action>
      )}
    </div>
  );

const COLUMNS = [
  [
    "Secret",
    (s) => (
      <>
        <b>{s.name}</b> {s.state === "due" && <State is="lost" />}
        <small>
          {s.stack ? `${s.generated ? "generated for" : "defined by"} app ${s.stack}` : "standalone"}
          {s.state === "due" && ` · The restore did not bring its value back. ${s.stack ? "Deploy" : "Set it"} again.`}
        </small>
      </>
    ),
  ],
  [
    "Used by",
    (s) => (s.services.length ? s.services.map((name, i) => [i > 0 && ", ", <Name of={name} />]) : "no service"),
    "labeled",
  ],
  ["Version", (s) => s.version, "labeled"],
  ["Changed", (s) => <Ago ms={s.created_ms} />, "labeled"],
  ["", (s) => buttonsOf(s), "actions"],
];

/** The public keys that sops files are encrypted for. A token that is limited to stacks has one key for each. */
function SopsKeys({ keys }) {
  const current = keys.filter((key) => key.state === "current");
  const scopes = cluster.session.stacks.length ? cluster.session.stacks : [""];
  const missing = scopes.filter((stack) => !current.some((key) => key.stack === stack));
  const ownerOf = (stack) => (stack ? `app ${stack}` : "the cluster");
  return (
    <Card title="Secrets in git">
      <div class="pad">
        <p>
          Files that you encrypt with <code>sops -e --age KEY</code> are safe to commit. They work as .env, env_file and
          secrets.
        </p>
        {current.map(({ stack, recipient }) => (
          <Copyable key={stack} label={`Public key of ${ownerOf(stack)}`} text={recipient} />
        ))}
        {missing.map((stack) => (
          <div class="tools" key={stack}>
            <small>
              {keys.some((key) => key.stack === stack && key.state === "lost")
                ? `The key of ${ownerOf(stack)} was lost in a restore.`
                : `There is no key for ${ownerOf(stack)} yet.`}
            </small>
            <Action verb="age.create" label="Create key" subject={`for ${ownerOf(stack)}`} request={{ stack }}>
              Creates a key pair. Its private key stays in the cluster.
            </Action>
          </div>
        ))}
      </div>
    </Card>
  );
}

export function Secrets() {
  const ageKeys = useCall("age.list");
  const [filter, setFilter] = useState("");
  return (
    <>
      <Head title="Secrets">
        <Action as={SecretForm} primary verb="content.set" label="Create secret" title="Create secret" />
      </Head>
      <Loaded from={useCall("content.list", { kind: "secret" })}>
        {({ contents }) => (
          <>
            {contents.length > 0 && (
              <div class="tools">
                <Filter label="Filter secrets" value={filter} set={setFilter} />
              </div>
            )}
            <Card>
              <Table
                kind="stacked"
                columns={COLUMNS}
                rows={contents
                  .filter((s) => matches(filter, s.name, ...s.services))
                  .sort((a, b) => byName(a.name, b.name))}
                empty={
                  filter
                    ? `No secrets match “${filter}”.`
                    : "No secrets yet. A secret gives a service a password or key that viewers cannot read."
                }
              />
            </Card>
            <Loaded from={ageKeys}>{({ keys }) => <SopsKeys keys={keys} />}</Loaded>
          </>
        )}
      </Loaded>
    </>
  );
}
