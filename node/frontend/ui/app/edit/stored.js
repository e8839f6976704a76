// SPDX-License-Identifier: Apache-2.0
// The files that the cluster stores for a stack as a Project, and the way back to a draft (draft.js).
import { call } from "../api.js";
import { encode, textIn } from "../draft.js";
import { loadLibrary } from "../lazy.jsx";
import { Project } from "./project.js";
import { refuse } from "./text.js";

// The first of these that is there counts, as in cli/compose/compose.c.
const OVERRIDES = ["compose", "docker-compose"].flatMap((name) => [`${name}.override.yml`, `${name}.override.yaml`]);

const textsOf = (files) => files.map(({ name, data }) => [name, textIn(data)]);

function ofPasted({ text, files }) {
  const override = OVERRIDES.find((name) => files.some((f) => f.name === name));
  const named = ["compose.yaml", ...(override ? [override] : [])];
  return { named, files: [...textsOf(files), ["compose.yaml", text]] };
}

function ofCommandLine(source, { files, named: n, variables }) {
  const named = files.slice(0, n).map((f) => f.name);
  return {
    named,
    included: source.files.map((f) => f.name).filter((name) => !named.includes(name)),
    files: textsOf(files),
    variables: variables.map(({ key, value }) => [key, value]),
  };
}

/** Resolves to `{source, given, project}`: the reply of compose.inspect, and what the Project was made of. */
export async function openProject(stack) {
  const [yaml, source] = await Promise.all([loadLibrary("yaml"), call("compose.inspect", { name: stack })]);
  if (!source.text) refuse(`The Compose file is not available${source.problem && `: ${source.problem}`}.`);
  if (source.missing.length) refuse(`The last deploy used files that are not stored: ${source.missing.join(", ")}.`);
  const given = source.revision ? ofCommandLine(source, await call("stack.files", { name: stack })) : ofPasted(source);
  return { source, given, project: new Project(yaml, given) };
}

/** Applies `edits`, a list of `{field, value}`, to the newest files. Resolves to `{draft, touched}`, the files' names. */
export async function draftWith(stack, edits) {
  const { source, given, project } = await openProject(stack);
  // A port is found by its domain, which another edit may change.
  const isPort = ({ field }) => field.kind === "port";
  for (const { field, value } of edits.toSorted((a, b) => isPort(b) - isPort(a))) project.set(field, value);
  const changedIn = (now, before) => [...(now ?? [])].filter(([name, text]) => new Map(before).get(name) !== text);
  const edited = changedIn(project.files, given.files),
    values = changedIn(project.variables, given.variables);
  const [main] = project.named;
  const files = edited.filter(([name]) => name !== main).map(([name, text]) => ({ name, data: encode(text) }));
  const rest = source.revision
    ? { stored: source, files, values: Object.fromEntries(values) }
    : { files: [...source.files.filter((f) => !files.some(({ name }) => name === f.name)), ...files] };
  return {
    draft: { stack, text: project.files.get(main), env: "", ...rest },
    touched: [...edited.map(([name]) => name), ...values.map(([name]) => `\${${name}}`)],
  };
}
