// SPDX-License-Identifier: Apache-2.0
// The egress rules that apply to a service.
import { useCall } from "../cluster.js";
import { Card, Table } from "../widgets.jsx";

function origin({ stack, role }) {
  if (role) return `An admin, for the ${role} role`;
  return stack ? `An admin, for app ${stack}` : "Its Compose file";
}

/** Shows nothing for a service that is under no rule. */
export function Egress({ name }) {
  const stack = name.split(".")[0];
  const all = useCall("egress.list", { name: stack }).data?.rules ?? [];
  const rules = all.filter((rule) => rule.service === name || rule.stacks?.includes(stack));
  return (
    rules.length > 0 && (
      <Card title="Egress" beside={rules.length > 1 && <small>A connection must pass both rules.</small>}>
        <Table
          rows={rules}
          id={(_, i) => i}
          columns={[
            ["Set by", origin, "tight"],
            ["Allows", (rule) => <samp>{rule.allow.join(", ")}</samp>],
          ]}
        />
      </Card>
    )
  );
}
