// SPDX-License-Identifier: Apache-2.0
// The dialog that makes a form's edits in the stored files, shows their plan, and deploys it.
import { useState } from "preact/hooks";
import { Info } from "../actions.jsx";
import { cluster, useLoad } from "../cluster.js";
import { isDangerous } from "../dangers.jsx";
import { keepRest, send } from "../draft.js";
import { draftWith } from "../edit/stored.js";
import { Refusal } from "../edit/text.js";
import { Empty, Problem } from "../widgets.jsx";
import { Output, Plan, readPlan, Rollout } from "./plan.jsx";

export const EditorLink = ({ stack }) => <a href={`#/deploy/${stack}`}>Open the editor</a>;

async function makePlan(stack, edits, pull) {
  const made = await draftWith(stack, edits);
  const draft = { ...made.draft, pull };
  const progress = await send(draft, null, () => {});
  return { ...made, draft, text: progress.text, plan: progress.status === 0 && readPlan(progress) };
}

/** `edits` is a list of `{field, value}` (edit/project.js). With `pull`, tags are looked up again. */
export function Review({ stack, edits = [], pull = false, after }) {
  // It is planned once, so that what the user has confirmed is what runs.
  const { data } = useLoad((known) => known ?? makePlan(stack, edits, pull).catch((error) => ({ error })), stack);
  const [accepted, setAccepted] = useState(false);
  const [run, setRun] = useState(null);
  const { draft, plan, touched = [] } = data ?? {};
  const { text = "", error } = run ?? data ?? {};
  const failed = run ? run.failed : data && !plan;
  const hasDangers = plan && plan.items.some(isDangerous);
  const output = <Output {...{ text, failed, plan }} isOver={run?.done} />;
  const isAboutImages = edits.every(({ field }) => field.kind === "image"); // which the editor cannot find either

  async function deploy() {
    setRun({ busy: true });
    try {
      const progress = await send(draft, plan, (output) => setRun({ busy: true, text: output }));
      setRun({ text: progress.text, failed: progress.status !== 0, done: progress.status === 0 });
      if (progress.status !== 0) return;
      after?.();
      await keepRest(stack, draft);
    } catch (failure) {
      if (failure.code === "LOST") failure.message += ". See the Deploys tab to check whether the deploy succeeded.";
      setRun({ error: failure });
    }
  }

  return (
    <Info
      title={`Change ${stack}`}
      buttons={
        plan &&
        !run && (
          <button
            type="button"
            class={hasDangers ? "primary danger" : "primary"}
            disabled={!!cluster.lost || (hasDangers && !accepted)}
            onClick={(event) => (event.target.previousElementSibling.focus(), deploy())}
          >
            Deploy {stack}
          </button>
        )
      }
    >
      <div class="fields" aria-live="polite" aria-busy={!data || !!run?.busy}>
        <Problem error={error} />
        {run?.done && <Rollout stack={stack} />}
        {plan && !run ? (
          <Plan items={plan.items} accepted={accepted} setAccepted={setAccepted}>
            {output}
          </Plan>
        ) : (
          output
        )}
        {(!data || run?.busy) && <Empty>{data ? "Deploying…" : "Planning…"}</Empty>}
        {plan && !run && touched.length > 0 && (
          <small>
            This edits {touched.join(", ")} in the cluster.
            {draft.stored && ` Make the change in ${draft.stored.project} too, or its next deploy undoes it.`}
          </small>
        )}
        {(error instanceof Refusal || (failed && !error && !run && !isAboutImages)) && (
          <p>
            <EditorLink stack={stack} /> to make this change in the files.
          </p>
        )}
      </div>
    </Info>
  );
}
