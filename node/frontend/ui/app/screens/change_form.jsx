// SPDX-License-Identifier: Apache-2.0
// A form whose fields are values in an app's Compose project. change.jsx says which.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call, randomId } from "../api.js";
import { cluster, may, update, useCall, useLoad } from "../cluster.js";
import { openProject } from "../edit/stored.js";
import { Refusal } from "../edit/text.js";
import { Field } from "../form.jsx";
import { count } from "../format.js";
import { Card, Check, Loaded, Words } from "../widgets.jsx";
import { EditorLink, Review } from "./review.jsx";

// What was typed outlasts a visit to another tab. It may be a password, so it stays in memory.
const unsent = new Map();

async function load(stack, services, isEditable) {
  const settingsOf = async ({ name }) => [name, (await call("service.history", { name })).revisions.at(-1).settings];
  const opening = isEditable ? openProject(stack).catch((error) => ({ error })) : {};
  const settings = new Map(await Promise.all(services.map(settingsOf)));
  return { settings, ...(await opening) };
}

/** Where the value of `field` comes from, or why it cannot change here. */
function locate(field, project) {
  const key = JSON.stringify(field);
  try {
    return { key, id: key, ...project?.find(field), locked: !project };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { key, id: key, locked: true, refusal: error.message };
  }
}

/** A text that may be a password. An input would drop its line breaks. */
export function Value({ value, isHidden, ...props }) {
  const hasLines = /[\r\n]/.test(value);
  if (isHidden) return <Field {...props} type="password" value={value} readOnly={props.readOnly || hasLines} />;
  return <Field {...(hasLines ? { rows: 3 } : { type: "text" })} {...props} value={value} />;
}

function Row({ stack, row, twins, edit, setEdit, showsPasswords }) {
  const { field, label, where, input, refusal, locked } = row;
  const others = [...new Set(twins.map((t) => t.field.service))].filter((s) => s && s !== field.service);
  const isRemoved = edit?.value === null;
  const origin = [
    isRemoved ? "Will be removed" : edit && "Changed",
    where && `Set in ${where}${input ? ` through \${${input}}` : ""}`,
    others.length > 0 && `Shared with ${others.join(", ")}`,
  ].filter(Boolean);
  const hint = (row.note || refusal || origin.length > 0) && (
    <>
      {row.note} {origin.map((text) => `${text}. `)}
      {refusal} {refusal && <EditorLink stack={stack} />}
    </>
  );
  return (
    <div class={edit ? "setting edited" : "setting"}>
      <Value
        {...{ label, hint, ...row.props }}
        value={edit?.value ?? row.value}
        isHidden={row.isSecret && !showsPasswords}
        readOnly={locked || isRemoved}
        set={(value) => setEdit(value === row.value ? undefined : value)}
      />
      {row.isRemovable && !locked && (
        <button
          type="button"
          aria-label={`${isRemoved ? "Keep" : "Remove"} ${row.subject ?? label}`}
          onClick={() => setEdit(isRemoved ? undefined : null)}
        >
          {isRemoved ? "Keep" : "Remove"}
        </button>
      )}
    </div>
  );
}

function NewRow({ adding: { noun, Fields }, group, item, set }) {
  const row = useRef(null);
  // After a visit to another tab, the focus stays where it is.
  useLayoutEffect(() => void (item.isFresh && row.current.querySelector("input").focus()), []);
  const bind = (key) => ({ value: item[key] ?? "", set: (value) => set({ [key]: value, isFresh: false }) });
  return (
    <div class="setting edited" ref={row}>
      <div class="pair">
        <Fields {...{ group, bind }} />
      </div>
      <button type="button" aria-label={`Remove the new ${noun}`} onClick={() => set(null)}>
        Remove
      </button>
    </div>
  );
}

function Form({ stack, kind, groups: given, project, adding, clean = (value) => value }) {
  const name = `${stack} ${kind}`;
  const [, redraw] = useState();
  const [showsPasswords, setShowsPasswords] = useState(false);
  const { edits, added } = unsent.get(name) ?? { edits: {}, added: [] };
  const change = (fields) => (unsent.set(name, { edits, added, ...fields }), redraw({}));
  const discard = () => (unsent.delete(name), redraw({}));
  const places = useMemo(() => new Map(), [project]);
  const located = (row) => {
    const key = JSON.stringify(row.field);
    if (!places.has(key)) places.set(key, locate(row.field, project));
    return { ...places.get(key), ...row };
  };
  const own = given.map((group) => ({ ...group, rows: group.rows.map(located) }));
  // A variable of the Compose files needs a field of its own only if it is not a whole value of a service.
  const covered = new Set(own.flatMap((g) => (g.service ? g.rows.map((row) => row.id) : [])));
  const groups = own
    .map((g) => (g.service ? g : { ...g, rows: g.rows.filter((row) => !covered.has(row.id)) }))
    .filter((g) => g.service || g.rows.length > 0);
  const rows = groups.flatMap((group) => group.rows);
  const byId = Map.groupBy(rows, (row) => row.id);

  // A new value is that of all twins. They lose it together only if one line gives it to them.
  const follows = (row, twin, value) => value !== null || (twin.where === row.where && twin.label === row.label);
  const editOf = (row) =>
    edits[row.key] ??
    byId
      .get(row.id)
      .map((t) => edits[t.key] && follows(row, t, edits[t.key].value) && edits[t.key])
      .find(Boolean);
  function setEdit(row, value) {
    const old = editOf(row);
    const rest = Object.entries(edits).filter(([, edit]) => edit !== old);
    change({
      edits: Object.fromEntries(value === undefined ? rest : [...rest, [row.key, { field: row.field, value }]]),
    });
  }
  const setAdded = (item, fields) =>
    change({ added: added.flatMap((a) => (a !== item ? [a] : fields ? [{ ...a, ...fields }] : [])) });

  const changed = rows.map((row) => edits[row.key]).filter(Boolean);
  const additions = groups.flatMap((g) => added.filter((a) => a.service === g.service).map((a) => adding.edit(a, g)));
  // Additions may copy what is then changed or removed.
  const pending = [
    ...[...additions, ...changed.filter((e) => e.value !== null)].map((e) => ({ ...e, value: clean(e.value) })),
    ...changed.filter((e) => e.value === null),
  ];

  function onSubmit(event) {
    event.preventDefault();
    if (pending.length) update({ dialog: <Review key={randomId()} stack={stack} edits={pending} after={discard} /> });
  }
  return (
    <form onSubmit={onSubmit}>
      {rows.some((row) => row.isSecret) && (
        <Check value={showsPasswords} set={setShowsPasswords}>
          Show passwords
        </Check>
      )}
      {groups.map((group) => (
        <Card key={group.title} title={group.title}>
          <div class="pad" role="group" aria-label={group.title}>
            {group.rows.map((row) => (
              <Row
                key={row.key}
                {...{ stack, row, showsPasswords }}
                twins={byId.get(row.id)}
                edit={editOf(row)}
                setEdit={(value) => setEdit(row, value)}
              />
            ))}
            {added
              .filter((item) => item.service === group.service)
              .map((item) => (
                <NewRow key={item.id} {...{ adding, group, item }} set={(fields) => setAdded(item, fields)} />
              ))}
            {!group.rows.length && !added.some((a) => a.service === group.service) && <small>No {adding.noun}s.</small>}
            {adding && project && group.service && (
              <div>
                <button
                  type="button"
                  aria-label={`Add a ${adding.noun} to ${group.service}`}
                  onClick={() =>
                    change({
                      added: [...added, { id: randomId(), service: group.service, isFresh: true, ...group.defaults }],
                    })
                  }
                >
                  Add a {adding.noun}
                </button>
              </div>
            )}
          </div>
        </Card>
      ))}
      {project && (
        <div class={pending.length ? "card tools pending" : "tools"}>
          <button class="primary" disabled={!pending.length || !!cluster.lost}>
            Show plan
          </button>
          {pending.length > 0 && (
            <button type="button" onClick={discard}>
              Discard
            </button>
          )}
          <small role="status">
            {pending.length ? `${count(pending.length, "change")} not deployed yet` : "No changes yet"}
          </small>
        </div>
      )}
    </form>
  );
}

/**
 * `groupsOf(services, project)` returns `[{title, service, rows}]`. Each service has its `settings` and its `short` name.
 * A row is `{field, label, value}`, and may have `isSecret`, `isRemovable`, `locked`, `note` and the `props` of its input.
 * `adding` is `{noun, Fields, edit}` if rows can be added. `clean(value)` tidies what was typed.
 * `inGit(services)` is shown for an app that git deploys.
 */
export function ChangeForm({ stack, services: all, git, groupsOf, inGit, ...props }) {
  const services = all.filter((s) => !s.removed).sort((a, b) => a.name.localeCompare(b.name));
  const history = useCall("stack.history", { name: stack });
  const isEditable = !git?.source && may("compose.start");
  const isKnown = git && (history.data || history.error);
  // The audit trail records each reading of the files, so they are read once for each deploy.
  const loading = useLoad(
    (known) => isKnown && (known ?? load(stack, services, isEditable)),
    [
      !!isKnown,
      isEditable,
      history.data?.deploys.at(-1)?.number,
      ...services.map((s) => `${s.name} ${s.revision}`),
    ].join(),
  );
  return (
    <Loaded from={loading}>
      {({ settings, project, error }) => {
        const described = services.map((s) => ({
          ...s,
          short: s.name.slice(stack.length + 1),
          settings: settings.get(s.name),
        }));
        return (
          <>
            {error && (
              <p class="notice warn">
                <Words text={error.message} /> {error instanceof Refusal && <EditorLink stack={stack} />}
              </p>
            )}
            {git.source && inGit(described)}
            <Form {...{ stack, project, ...props }} groups={groupsOf(described, project)} />
          </>
        );
      }}
    </Loaded>
  );
}
