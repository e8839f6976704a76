// SPDX-License-Identifier: Apache-2.0
// What has happened, the newest first.
import { useState } from "preact/hooks";
import { call } from "../api.js";
import { useLoad } from "../cluster.js";
import { matches, moment } from "../format.js";
import { Author, Card, Choice, Filter, Loaded, Name, NodeLink, State, Table } from "../widgets.jsx";

const KEPT = 4096; // as the cluster does

async function readOn(request, { events, last } = { events: [], last: 0 }) {
  for (let more = true; more;) {
    const page = await call("event.list", { ...request, after: last });
    events = [...page.events.reverse(), ...events].slice(0, KEPT);
    ({ more, last } = page);
  }
  return { events, last };
}

function About({ kind, object }) {
  if (kind === "node") return <NodeLink name={object} />;
  return object && ["stack", "service", "task", "job"].includes(kind) ? (
    <Name of={object} />
  ) : (
    <b>
      {kind} {object}
    </b>
  );
}

/** With `audit`, it shows only the audit trail, which reaches further back. */
export function Events({ name, audit }) {
  const [filter, setFilter] = useState("");
  const [least, setLeast] = useState("");
  const [hours, setHours] = useState(audit ? "0" : "24");
  const [source, setSource] = useState(audit ? "audit" : "");
  const request = () => ({ name, since_ms: +hours && Date.now() - hours * 3600000, ...(source && { audit: true }) });
  const list = useLoad((before) => readOn(request(), before), hours + source);
  const wanted = (e) =>
    (!least || [least, "error"].includes(e.severity)) && matches(filter, e.kind, e.object, e.text, e.by, e.commit);
  return (
    <>
      <div class="tools">
        <Filter label="Filter events" value={filter} set={setFilter} />
        {!audit && (
          <Choice
            label="Source"
            value={source}
            set={setSource}
            options={[
              ["", "Cluster events"],
              ["audit", "Audit trail"],
            ]}
          />
        )}
        <Choice
          label="Severity"
          value={least}
          set={setLeast}
          options={[
            ["", "All events"],
            ["warning", "Warnings and errors"],
            ["error", "Errors"],
          ]}
        />
        <Choice
          label="Time range"
          value={hours}
          set={setHours}
          options={[
            ["1", "Last hour"],
            ["24", "Last 24 hours"],
            ["0", "Any time"],
          ]}
        />
      </div>
      <Card>
        <Loaded from={list}>
          {({ events }) => (
            <Table
              kind="findings"
              id={(e) => e.id}
              rows={events.filter(wanted)}
              empty={filter ? `No events match “${filter}”.` : `No ${least ? "such " : ""}events in this time range.`}
              columns={[
                ["Time", (e) => <small>{moment(e.at_ms)}</small>, "tight"],
                [
                  "Event",
                  (e) => (
                    <>
                      {e.severity !== "info" && <State is={e.severity} />} <About {...e} /> {e.text}
                      <small>
                        <Author {...e} />
                      </small>
                    </>
                  ),
                ],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}
