// SPDX-License-Identifier: Apache-2.0
// The quotas of a stack, with what counts against them.
import { useCall } from "../cluster.js";
import { bytes, sum } from "../format.js";
import { Bar, Facts } from "../widgets.jsx";

const cpus = (milli) => `${milli / 1000}`;

const Amount = ({ part, whole, text = String, what }) => (
  <>
    {text(part)} of {text(whole)} {what} <Bar part={part} whole={whole} />
  </>
);

function Quota({ kind, name, limits, declared, nodes, excess }) {
  const used = sum(nodes, ({ grant }) => grant.used_bytes);
  const where = (flag) => nodes.filter(({ grant }) => grant[flag]).map(({ node }) => node);
  return (
    <>
      {excess && <p class="notice warn">Over the quota: {excess}</p>}
      <Facts
        of={{
          Quota: kind === "token" ? `shared by the apps of token ${name}` : `app ${name}`,
          Memory: limits.memory_bytes && (
            <>
              <Amount part={used} whole={limits.memory_bytes} text={bytes} what="used" />
              <small>{bytes(declared.memory_bytes)} declared</small>
            </>
          ),
          CPUs: limits.cpu_milli && (
            <Amount part={declared.cpu_milli} whole={limits.cpu_milli} text={cpus} what="declared" />
          ),
          Tasks: limits.tasks && <Amount part={declared.tasks} whole={limits.tasks} />,
          Disk: limits.disk_bytes && bytes(limits.disk_bytes),
          Processes: limits.processes,
          "Throttled on": where("throttled").join(", "),
          "At the process limit on": where("forks_refused").join(", "),
          "Not enforced on": where("error").join(", "),
        }}
      />
    </>
  );
}

/** Nothing for a stack without a quota. */
export function Quotas({ stack }) {
  const { data } = useCall("quota.list");
  return (data?.quotas ?? [])
    .filter(({ stacks }) => stacks.includes(stack))
    .map((quota) => <Quota key={`${quota.kind} ${quota.name}`} {...quota} />);
}
