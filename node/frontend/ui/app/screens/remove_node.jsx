// SPDX-License-Identifier: Apache-2.0
// The removal of a node that will not come back.
import { useState } from "preact/hooks";
import { Dialog } from "../actions.jsx";
import { usePlan } from "../cluster.js";
import { Check, Loaded, Words } from "../widgets.jsx";

const Notice = ({ text, tone }) => (
  <p class={`notice ${tone}`}>
    <Words text={text} />
  </p>
);

export function RemoveNodeDialog(props) {
  const name = props.subject;
  const plan = usePlan("node.remove", { name, dry_run: true });
  const costs = plan.data?.warning.split("\n").filter(Boolean) ?? [];
  const [accepted, setAccepted] = useState(false);
  return (
    <Dialog
      {...props}
      form
      typed
      request={{ name, yes: accepted }}
      ready={!!plan.data && (accepted || !costs.length)}
      result={({ warning }) =>
        warning && [<p>Removed {name} from the cluster.</p>, <Notice tone="warn" text={warning} />]
      }
      after={() => location.hash.split("/")[2] === name && history.replaceState(null, "", "#/nodes")}
    >
      <Loaded from={plan}>
        {() => (
          <>
            {costs.map((text) => (
              <Notice key={text} tone="bad" text={text} />
            ))}
            <p>
              {!costs.length && `No data of your apps is known to be only on ${name}. `}
              Its tasks start on other nodes. The machine can return only as a new node.
            </p>
            {costs.length > 0 && (
              <Check value={accepted} set={setAccepted}>
                Accept these consequences
              </Check>
            )}
          </>
        )}
      </Loaded>
    </Dialog>
  );
}
