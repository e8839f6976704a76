// SPDX-License-Identifier: Apache-2.0
// The daemon's findings, and a button for each of their actions (cluster/api/api_health.h).
import { Action, Rollback } from "../actions.jsx";
import { cluster } from "../cluster.js";
import { lazy } from "../lazy.jsx";
import { Card, Name, NodeLink, State, Table, Words } from "../widgets.jsx";

const [AcceptDialog, BackUpDialog, MoveDialog, RemoveNodeDialog, RestoreDialog] = [
  "AcceptDialog",
  "BackUpDialog",
  "MoveDialog",
  "RemoveNodeDialog",
  "RestoreDialog",
].map((name) => lazy(name));

const call = (verb, label, subject, request, text) => <Action {...{ verb, label, subject, request }}>{text}</Action>;

const BUTTONS = {
  rollback: ({ name }) => <Rollback name={name} />,
  "resume-rollout": ({ name }) =>
    call("service.act", "Resume", name, { name, action: "resume" }, "Resumes the paused rollout."),
  start: ({ name }) => call("stack.act", "Start", name, { names: [name], action: "start" }, "Starts its tasks."),
  "run-job": ({ name }) => call("service.act", "Run", name, { name, action: "run" }, "Runs the job once, now."),
  restore: ({ volume }) => <Action as={RestoreDialog} verb="offsite.restore" label="Restore" subject={volume} />,
  "cancel-restore": ({ volume }) =>
    call(
      "offsite.cancel",
      "Give up",
      `the restore or move of ${volume}`,
      { name: volume },
      "The volume keeps the files that it had before, on the same node.",
    ),
  "back-up": ({ volume }) => <Action as={BackUpDialog} verb="offsite.request" label="Back up" subject={volume} />,
  "move-volume": ({ volume, node }) => (
    <Action as={MoveDialog} verb="volume.move" label="Move" subject={volume} to={node} />
  ),
  "forget-volume": ({ volume }) => (
    <Action danger typed verb="volume.remove" label="Forget" subject={volume} request={{ volume, row_only: true }}>
      The cluster no longer expects this volume's data to come back. A service that mounts it later starts empty.
    </Action>
  ),
  "remove-node": ({ node }) => (
    <Action danger as={RemoveNodeDialog} verb="node.remove" label="Remove node" subject={node} />
  ),
  "activate-node": ({ node }) =>
    call("node.set", "Activate", node, { name: node, availability: "active" }, "Allows new tasks on this node."),
  "accept-commit": ({ name, commit }) => (
    <Action
      as={AcceptDialog}
      verb="git.sync"
      label="Review"
      subject={`commit ${commit.slice(0, 7)}`}
      {...{ name, commit }}
    />
  ),
  "resume-git": ({ name }) =>
    call("git.resume", "Resume", name, { name }, "Deploys the newest commit, and follows the repository again."),
};

/** The button for one action. A newer node may name a kind that this page does not know. */
export const ActionButton = (action) => Object.hasOwn(BUTTONS, action.kind) && BUTTONS[action.kind](action);

/** What to do about a finding, or about an item of service.why. */
export const Advice = ({ advice, actions = [] }) => (
  <>
    <small>
      <Words text={advice} />
    </small>
    <div class="tools remedies">
      {actions.map((action) => (
        <ActionButton key={JSON.stringify(action)} {...action} />
      ))}
    </div>
  </>
);

function About({ kind, about }) {
  if (cluster.services.some((s) => s.name === about || (kind === "git" && s.stack === about)))
    return <Name of={about} />;
  const isNode = kind !== "service" && cluster.nodes.some((n) => n.name === about);
  return isNode ? <NodeLink name={about} /> : <b>{about}</b>;
}

export const Findings = ({ findings }) =>
  findings.length > 0 && (
    <Table
      kind="findings"
      rows={findings}
      id={(_, i) => i}
      columns={[
        ["Severity", (f) => <State is={f.level} />, "tight"],
        [
          "Issue",
          (f) => (
            <>
              <About {...f} /> <Words text={f.text} />
              <Advice {...f} />
            </>
          ),
        ],
      ]}
    />
  );

/** The findings in `health`, a useCall() of cluster.health, that `concerns` accepts. */
export function Issues({ health, concerns }) {
  const findings = health.data?.findings.filter(concerns) ?? [];
  return (
    findings.length > 0 && (
      <Card title="Problems">
        <Findings findings={findings} />
      </Card>
    )
  );
}

/** service.why has the findings about the services themselves. */
export const ofStack = (stack) => (f) => f.stack === stack && f.kind !== "service" && f.actions?.length > 0;

export const ofNode = (node) => (f) =>
  (["member", "network", "backup"].includes(f.kind) && f.about.split(", ").includes(node)) ||
  f.actions?.some((action) => action.node === node);
