// SPDX-License-Identifier: Apache-2.0
// The move of a volume to another node.
import { useState } from "preact/hooks";
import { Dialog } from "../actions.jsx";
import { usePlan } from "../cluster.js";
import { Field, More } from "../form.jsx";
import { Check, Empty, Loaded } from "../widgets.jsx";

const Plan = ({ restores, services }) => (
  <>
    {restores.map((r) => (
      <p key={r.name}>
        Copies <b>{r.name}</b> from {r.from_node} to {r.node}.
      </p>
    ))}
    <p>
      {services.length > 0 && `Stops ${services.join(", ")} while the last changes are copied. `}
      If anything fails, everything stays where it is. The old copy is kept until you remove it.
    </p>
  </>
);

/** `to` is the node to suggest. */
export function MoveDialog({ to: suggested, ...props }) {
  const name = props.subject;
  const located = usePlan("volume.locate", { volume: name });
  const volume = located.data?.volumes[0];
  const nodes = located.data?.nodes.filter((node) => node !== volume?.node) ?? [];
  const [chosen, setChosen] = useState(suggested);
  const [force, setForce] = useState(false);
  const to = nodes.includes(chosen) ? chosen : nodes[0];
  const isReplicated = !!volume?.copies?.state;
  const move = { names: [name], to, force };
  const plan = usePlan("volume.move", to && !isReplicated && { ...move, dry_run: true });
  const action = isReplicated ? { verb: "volume.home", request: { volume: name, to } } : { request: move };
  return (
    <Dialog {...props} {...action} form ready={!!to && (isReplicated || !!plan.data)}>
      <Loaded from={located}>
        {() =>
          to ? (
            <>
              <Field label="To node" value={to} set={setChosen} options={nodes.map((node) => [node, node])} />
              {isReplicated ? (
                <p>Switches the volume and its services to the copy on {to}, which is made first if there is none.</p>
              ) : (
                <>
                  <Loaded from={plan}>{(reply) => <Plan {...reply} />}</Loaded>
                  <More>
                    <Check value={force} set={setForce}>
                      Set aside an unrelated volume of the same name on {to}
                    </Check>
                  </More>
                </>
              )}
            </>
          ) : (
            <Empty>No other node is up.</Empty>
          )
        }
      </Loaded>
    </Dialog>
  );
}
