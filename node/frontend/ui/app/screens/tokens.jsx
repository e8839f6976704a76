// SPDX-License-Identifier: Apache-2.0
// Tokens: access for scripts, for the command line and for new nodes.
import { Action, Dialog } from "../actions.jsx";
import { useCall } from "../cluster.js";
import { Copyable, Field, useFields } from "../form.jsx";
import { Ago, Card, Loaded, Table } from "../widgets.jsx";
import { DaysField, isComplete, Rights, RightsFields, rightsOf, rightsRequest, ttlOf } from "./rights.jsx";

function TokenForm(props) {
  const [v, bind] = useFields(rightsOf());
  return (
    <Dialog
      {...props}
      form
      label="Create"
      ready={isComplete(v)}
      request={{ kind: "call", name: v.name?.trim(), ttl_ms: ttlOf(v.days), ...rightsRequest(v) }}
      result={({ token }) => (
        <Copyable label="Token" text={token}>
          Anyone who has it has these rights. It is not shown again.
        </Copyable>
      )}
    >
      <Field label="Name" required placeholder="ci" {...bind("name")} />
      <RightsFields {...{ v, bind }} />
      <DaysField {...bind("days")} />
    </Dialog>
  );
}

const titleOf = (token) => token.name || `${token.id}`;

const COLUMNS = [
  ["Token", (t) => <b>{t.name || `Token ${t.id}`}</b>, "quarter"],
  ["Rights", (t) => <Rights {...t} role={t.kind === "join" ? "adds nodes" : t.role} />, "line quarter"],
  [
    "Created",
    (t) => (
      <>
        <Ago ms={t.created_ms} />
        <small>{t.created_by && `on ${t.created_by}`}</small>
      </>
    ),
    "line",
  ],
  [
    "",
    (t) => (
      <div class="buttons">
        <Action danger verb="token.remove" label="Revoke" subject={`token ${titleOf(t)}`} request={{ name: `${t.id}` }}>
          Whatever uses this token loses its access at once, and git sources with its rights stop deploying.
        </Action>
      </div>
    ),
    "actions",
  ],
];

export const Tokens = () => (
  <Card title="Tokens" beside={<Action as={TokenForm} verb="token.create" label="Create token" title="Create token" />}>
    <Loaded from={useCall("token.list")}>
      {({ tokens }) => (
        <Table
          kind="stacked"
          rows={tokens}
          id={(t) => t.id}
          empty="There are no tokens. A script or a CI job needs one."
          columns={COLUMNS}
        />
      )}
    </Loaded>
  </Card>
);
