// SPDX-License-Identifier: Apache-2.0
// The node's plan for a deploy or a rollback, with what is dangerous set apart.
import { count } from "./format.js";
import { Check, Icon, Words } from "./widgets.jsx";

const WITH_SETTINGS = ["create", "update"];

/** The items of a plan_reply, each with the `diff` of its settings. Dangerous findings lead, as the action "dangerous". */
export function itemsOf({ items, findings, settings }) {
  const dangers = new Set(findings.filter((f) => f.level === "dangerous").map((f) => f.message));
  const diffOf = ({ action, object }) =>
    settings
      .filter((line) => line.object === object && WITH_SETTINGS.includes(action))
      .map((line) => ({ ...line, sign: line.is_added ? "+" : "-" }));
  return [
    ...[...dangers].map((detail) => ({ action: "dangerous", detail })),
    ...items.filter((i) => !dangers.has(`${i.object}: ${i.detail}`)).map((item) => ({ ...item, diff: diffOf(item) })),
  ];
}

export const isDangerous = (item) => item.action === "dangerous";

/** The dangerous ones of `items`. With `set`, it asks for the user's consent, which is `value`. */
export function DangerousChanges({ items, value, set }) {
  const dangers = items.filter(isDangerous);
  return (
    dangers.length > 0 && (
      <div class="notice bad dangers" role="group" aria-label="Dangerous changes">
        <b>
          <Icon name="warn" /> Dangerous
        </b>
        {dangers.map(({ detail }) => (
          <p key={detail}>
            <Words text={detail} />
          </p>
        ))}
        {set && <Check {...{ value, set }}>Accept {count(dangers.length, "dangerous change")}</Check>}
      </div>
    )
  );
}
