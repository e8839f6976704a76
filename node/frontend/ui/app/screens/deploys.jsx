// SPDX-License-Identifier: Apache-2.0
// The history of a stack.
import { Rollback } from "../actions.jsx";
import { useCall } from "../cluster.js";
import { Ago, Author, Card, Changes, Loaded, State } from "../widgets.jsx";

export function Deploys({ name }) {
  const show = (d) => (
    <Card
      key={d.number}
      title={`Deploy ${d.number}`}
      beside={
        d.current ? (
          <span class="mark">current</span>
        ) : (
          <Rollback name={name} to={d.number} subject={`${name} to deploy ${d.number}`} />
        )
      }
    >
      <div class="pad">
        <small>
          <State is={d.outcome} /> {d.kind.replace("-", " ")}
          {d.restores > 0 && ` to deploy ${d.restores}`} <Author {...d} /> · <Ago ms={d.made_ms} />
          {d.undone && " · rolled back"}
        </small>
        <Changes items={d.changes} />
      </div>
    </Card>
  );
  return <Loaded from={useCall("stack.history", { name })}>{({ deploys }) => deploys.map(show).reverse()}</Loaded>;
}
