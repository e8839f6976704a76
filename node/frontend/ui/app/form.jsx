// SPDX-License-Identifier: Apache-2.0
// Form fields for dialogs, and values to copy.
import { useId, useState } from "preact/hooks";

/** Returns the values, and `bind(name)`, which gives the props that connect a Field or Check to one of them. */
export function useFields(initial) {
  const [values, setValues] = useState(initial);
  const bind = (name) => ({ value: values[name] ?? "", set: (value) => setValues((v) => ({ ...v, [name]: value })) });
  return [values, bind];
}

/** The items of a list that was typed with commas or spaces. */
export const listOf = (text = "") => text.split(/[\s,]+/).filter(Boolean);

/** An input; with `rows` a text area; with `options`, which are `[value, text]`, a select. */
export function Field({ label, hint, set, options, ...props }) {
  const id = useId();
  const Tag = options ? "select" : props.rows ? "textarea" : "input";
  // Password managers must not fill in the login token.
  const autocomplete = props.type === "password" ? "new-password" : "off";
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <Tag
        {...{ id, autocomplete }}
        aria-describedby={hint ? `${id}-hint` : undefined}
        autocapitalize="off"
        spellcheck={false}
        onInput={(e) => set(e.target.value)}
        {...props}
      >
        {options?.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </Tag>
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

/** Content that is folded away until it is needed. */
export const More = ({ title = "More options", children }) => (
  <details>
    <summary>{title}</summary>
    <div class="fields">{children}</div>
  </details>
);

/** A value that belongs into another program, such as a key. */
export function Copyable({ label, text, children }) {
  const [outcome, setOutcome] = useState("");
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => setOutcome("Copied"),
      () => setOutcome("Cannot copy"),
    );
  return (
    <div class="field" role="group" aria-label={label}>
      <b>{label}</b>
      <div class="copyable">
        <code>{text}</code>
        {navigator.clipboard && (
          <button type="button" aria-live="polite" onClick={copy} onBlur={() => setOutcome("")}>
            {outcome || "Copy"}
          </button>
        )}
      </div>
      {children && <small>{children}</small>}
    </div>
  );
}
