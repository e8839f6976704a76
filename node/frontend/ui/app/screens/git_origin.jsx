// SPDX-License-Identifier: Apache-2.0
// Which git source and commit a stack comes from.
import { useCall } from "../cluster.js";
import { Commit, Facts, State, Words } from "../widgets.jsx";

// A source is "stopped" when its token is gone, which is a failure and not a choice.
export function stateOf({ state, stack }) {
  if (state === "failed") return stack.held ? "held" : stack.awaits_image ? "waiting" : state;
  return state === "stopped" ? "unauthorized" : state === "deployed" && stack.rolled_back ? "rolled back" : state;
}
export const refOf = ({ settings, stack }) => stack.branch || settings.branch || settings.tag || "default branch";

/** `{source, row}` of the stack `name`, which may be a preview; `{}` if git does not deploy it; null until that is known. */
export function useGitSource(name) {
  const { data, error } = useCall("git.list");
  for (const source of data?.sources ?? []) {
    const row = [source.stack, ...source.previews].find((stack) => stack.name === name);
    if (row) return { source, row };
  }
  return data || error ? {} : null;
}

/** The commit that runs, and the newest one if that is another. */
export const Commits = ({ deployed, commit, subject }) => (
  <>
    {deployed ? <Commit id={deployed} /> : "no commit yet"} {deployed === commit && subject}
    {commit && commit !== deployed && (
      <small>
        newest: <Commit id={commit} /> {subject}
      </small>
    )}
  </>
);

/** For the screen of a stack that is deployed from git. */
export function GitOrigin({ source, row }) {
  const isPreview = row !== source.stack;
  const error = isPreview ? row.error || (source.state === "stopped" && source.error) : source.error;
  const hasFinding = row.held && !isPreview && source.state === "failed"; // which the page shows with its button
  return (
    <>
      {error && !hasFinding && (
        <p class="notice bad">
          Git: <Words text={error} />
        </p>
      )}
      <Facts
        of={{
          [isPreview ? "Preview of" : "Git source"]: (
            <>
              <a href={`#/git/${source.name}`}>{source.name}</a>, {row.branch || refOf(source)}
            </>
          ),
          "Deployed commit": <Commits {...row} />,
          "Git deploy": <State is={stateOf(isPreview && !source.paused ? { state: row.state, stack: row } : source)} />,
        }}
      />
    </>
  );
}
