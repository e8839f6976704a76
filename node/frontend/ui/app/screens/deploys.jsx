// SPDX-License-Identifier: Apache-2.0
// The history of a stack.
import { useState } from "preact/hooks";
import { Info, Rollback } from "../actions.jsx";
import { call, randomId } from "../api.js";
import { checkOut, downloadZip } from "../checkout.js";
import { cluster, may, update, useCall, useLoad } from "../cluster.js";
import { itemsOf } from "../dangers.jsx";
import { textIn } from "../draft.js";
import { loadLibrary } from "../lazy.jsx";
import { Ago, Author, Card, Changes, Empty, Loaded, Problem, State, Words } from "../widgets.jsx";
import { DeployLog } from "./deploy_log.jsx";

/** Its children load only once it is open. */
function Fold({ title, isOpen = false, children }) {
  const [chosen, setChosen] = useState();
  const open = chosen ?? isOpen;
  return (
    <details open={open} onToggle={(e) => setChosen(e.target.open)}>
      <summary>{title}</summary>
      {open && <div class="fields">{children}</div>}
    </details>
  );
}

// The audit trail records each reading of a deploy's files, so it is not repeated.
const useOnce = (load, key) => {
  const { data } = useLoad(
    (known) =>
      known ??
      load().then(
        (value) => ({ value }),
        (error) => ({ error }),
      ),
    key,
  );
  return { data: data?.value, error: data?.error };
};

async function compareFiles(stack, number, before) {
  const [{ structuredPatch }, now, old] = await Promise.all([
    loadLibrary("diff"),
    checkOut(stack, number),
    before ? checkOut(stack, before) : { files: new Map() },
  ]);
  const names = new Set([...now.files.keys(), ...old.files.keys()]);
  return [...names]
    .filter((name) => now.files.get(name) !== old.files.get(name))
    .map((name) => {
      const texts = [old, now].map(({ files }) => textIn(files.get(name) ?? ""));
      const patch = !texts.includes(null) && structuredPatch("", "", ...texts, "", "", { context: 2, timeout: 2000 });
      return { name, lines: patch && patch.hunks.flatMap((hunk) => [`Line ${hunk.newStart}`, ...hunk.lines]) };
    });
}

const TONES = { "+": "good", "-": "bad", L: "idle" };

const FileChanges = ({ stack, number, before }) => (
  <Loaded from={useOnce(() => compareFiles(stack, number, before), number)}>
    {(files) =>
      files.length ? (
        files.map(({ name, lines }) => (
          <div key={name}>
            <b>{name}</b>
            {lines ? (
              <div class="diff lines">
                {lines.map((line) => line[0] !== "\\" && <div class={TONES[line[0]]}>{line}</div>)}
              </div>
            ) : (
              <small>It has changed, but cannot be compared as text.</small>
            )}
          </div>
        ))
      ) : (
        <small>The files are the same as in the deploy before.</small>
      )
    }
  </Loaded>
);

const Difference = ({ stack, number }) => (
  <Loaded from={useOnce(() => call("stack.diff", { name: stack, to: number }), number)}>
    {(diff) => <Changes items={itemsOf(diff)} />}
  </Loaded>
);

function Download({ stack, number }) {
  const loading = useOnce(() => checkOut(stack, number), number);
  const [error, setError] = useState(null);
  const save = () => downloadZip(`${stack}-${number}`, loading.data.files).catch(setError);
  return (
    <Info
      title={`Files of deploy ${number}`}
      buttons={
        <button type="button" class="primary" disabled={!loading.data} onClick={save}>
          Download
        </button>
      }
    >
      <Loaded from={loading}>
        {({ files, warnings }) => (
          <>
            <p>The archive has {[...files.keys()].join(", ")}. Passwords in it are not encrypted.</p>
            {warnings.map((text) => (
              <p key={text} class="notice warn">
                <Words text={text} />
              </p>
            ))}
          </>
        )}
      </Loaded>
      <Problem error={error} />
    </Info>
  );
}

/** A rollback with data shows in the history only once its backup is downloaded. */
function DataRollback({ deploys }) {
  const volumes = deploys.flatMap((d) => d.backup?.volumes ?? []).map((volume) => volume.name);
  const restores = useCall("offsite.restores").data?.restores ?? [];
  return restores
    .filter((r) => volumes.includes(r.name) && r.phase !== "done")
    .filter((r) => r.phase !== "failed" || r.created_ms > deploys.at(-1).made_ms)
    .map((r) => (
      <p key={r.id} class={`notice ${r.phase === "failed" ? "bad" : "busy"}`} role="status">
        Restore of {r.name}: <Words text={r.error || r.status || r.phase} />
      </p>
    ));
}

function Deploy({ stack, deploy: d, before, next, source }) {
  const { number } = d;
  const hasFiles = d.has_files && may("stack.files");
  return (
    <Card
      title={`Deploy ${number}`}
      beside={
        <div class="tools">
          {d.current && <span class="mark">current</span>}
          {hasFiles && (
            <button
              aria-label={`Files of deploy ${number}`}
              disabled={!!cluster.lost}
              onClick={() => update({ dialog: <Download key={randomId()} {...{ stack, number }} /> })}
            >
              Files
            </button>
          )}
          {!d.current && <Rollback name={stack} to={number} subject={`${stack} to deploy ${number}`} />}
        </div>
      }
    >
      <div class="pad" role="group" aria-label={`Deploy ${number}`}>
        <small>
          <State is={d.outcome} /> {d.kind.replace("-", " ")}
          {d.restores > 0 && ` to deploy ${d.restores}`}
          {d.with_data && " with data"} <Author {...d} /> · <Ago ms={d.made_ms} />
          {d.undone && " · rolled back"}
          {d.backup?.volumes.length > 0 && " · backed up first"}
        </small>
        <Changes items={d.changes} />
        <div>
          {d.changes.length > 0 && (
            <Fold title="Changed settings">
              <Difference {...{ stack, number }} />
            </Fold>
          )}
          {hasFiles && (before?.has_files || number === 1) && (
            <Fold title="Changed files, with their passwords">
              <FileChanges {...{ stack, number }} before={before?.number} />
            </Fold>
          )}
          <Fold
            title="Log"
            isOpen={d.outcome === "failed" && (d.current || (next.current && next.kind === "automatic-rollback"))}
          >
            <DeployLog {...{ stack, next, source }} deploy={d} />
          </Fold>
        </div>
      </div>
    </Card>
  );
}

export const Deploys = ({ name, git }) => (
  <Loaded from={useCall("stack.history", { name })}>
    {({ deploys }) => {
      const ofGit = deploys.findLast((d) => d.commit && d.kind === "deploy");
      return (
        <>
          {may("offsite.restores") && deploys.some((d) => d.backup?.volumes.length) && (
            <DataRollback deploys={deploys} />
          )}
          {!deploys.length && <Empty>No deploys are recorded.</Empty>}
          {deploys
            .map((d, i) => (
              <Deploy
                key={d.number}
                stack={name}
                deploy={d}
                before={deploys[i - 1]?.number === d.number - 1 ? deploys[i - 1] : null}
                next={deploys[i + 1]}
                source={d === ofGit && git?.source}
              />
            ))
            .reverse()}
        </>
      );
    }}
  </Loaded>
);
