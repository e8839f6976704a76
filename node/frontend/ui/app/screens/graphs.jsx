// SPDX-License-Identifier: Apache-2.0
// The usage history of the cluster, a node, an app or a service, and the logs of a selected time.
import { useState } from "preact/hooks";
import { call } from "../api.js";
import { may, useLoad } from "../cluster.js";
import { bytes, cores, count, moment } from "../format.js";
import { useLibrary } from "../lazy.jsx";
import { Bar, Card, Choice, Empty, Loaded, Name, Problem, Table, Words } from "../widgets.jsx";
import { Chart } from "./chart.jsx";
import { Logs } from "./logs.jsx";

const MINUTE = 60000;
const PERIODS = [
  [15, "Last 15 minutes"],
  [60, "Last hour"],
  [360, "Last 6 hours"],
  [1440, "Last 24 hours"],
  [10080, "Last 7 days"],
  [43200, "Last 30 days"],
];
const number = (n) => (+n.toFixed(n < 10 ? 1 : 0)).toLocaleString("en");
const rate = (n) => `${bytes(n)}/s`;
const duration = (us) => (us < 1e6 ? `${number(us / 1000)} ms` : `${number(us / 1e6)} s`);
const field = (name) => (point) => point[name];
const CPU = { value: field("cpu_micro"), format: cores, least: 10000, note: "100% is one core" };
const MEMORY = { value: field("memory_bytes"), format: bytes };
const COUNT = { format: number, least: 1, absent: 0 };

/** A chart that is `optional` is left out while all its values are 0. */
function chartsOf({ step_ms }, name) {
  const perMinute = (key) => (point) => (point[key] * MINUTE) / step_ms;
  return [
    { kind: "site", title: "Latency", value: field("latency_us"), format: duration, least: 10000 },
    { kind: "site", title: "Requests a minute", value: perMinute("requests"), ...COUNT },
    { kind: "site", title: "Errors a minute", value: perMinute("errors"), ...COUNT, optional: true },
    { kind: "service", title: "CPU", ...CPU },
    { kind: "service", title: "Memory", ...MEMORY },
    { kind: "service", title: "Restarts", value: field("restarts"), ...COUNT, optional: true },
    name && { kind: "service", title: "Network in", value: field("rx_bytes"), format: rate, isBinary: true },
    name && { kind: "service", title: "Network out", value: field("tx_bytes"), format: rate, isBinary: true },
    { kind: "node", title: "CPU of nodes", ...CPU },
    { kind: "node", title: "Load of nodes", value: field("load_milli"), format: (n) => number(n / 1000), least: 1000 },
    { kind: "node", title: "Memory of nodes", ...MEMORY },
    { kind: "node", title: "Disk of nodes", value: field("disk_bytes"), format: bytes },
  ].filter(Boolean);
}

function Charts({ history, name, limits, ...props }) {
  const limit = { CPU: limits?.cpu_milli * 1000, Memory: limits?.memory_bytes };
  return chartsOf(history, name).map(({ kind, optional, ...chart }) => {
    const all = history.lines.filter((line) => line.kind === kind && line.points.length > 0);
    const lines = optional ? all.filter((line) => line.points.some(chart.value)) : all;
    const note = limit[chart.title] > 0 ? `limit ${chart.format(limit[chart.title])} per task` : chart.note;
    const names = all.map((line) => line.name);
    return lines.length > 0 && <Chart key={chart.title} {...chart} {...props} {...{ history, lines, names, note }} />;
  });
}

function Top({ history, title, value, format }) {
  const rows = history.lines
    .filter((line) => line.kind === "service")
    .map(({ name, points }) => ({ name, peak: Math.max(0, ...points.map(value)) }))
    .sort((a, b) => b.peak - a.peak)
    .slice(0, 5);
  return (
    rows.length > 1 && (
      <Card title={title}>
        <Table
          rows={rows}
          columns={[
            ["Service", (r) => <Name of={`${r.name}/graphs`}>{r.name}</Name>],
            [
              "Highest",
              (r) => (
                <div class="gauge">
                  {format(r.peak)}
                  <Bar part={r.peak} whole={rows[0].peak} />
                </div>
              ),
            ],
          ]}
        />
      </Card>
    )
  );
}

const Marks = ({ marks, select }) =>
  marks.length > 0 && (
    <Card title="What happened" beside={<small>the dashed lines</small>}>
      <Table
        kind="stacked"
        rows={[...marks].reverse()}
        id={(mark) => `${mark.at_ms} ${mark.kind} ${mark.name}`}
        columns={[
          [
            "Event",
            (mark) => (
              <>
                <span class={`graph-mark ${mark.kind}`} /> <Name of={mark.name} /> {mark.text}
              </>
            ),
          ],
          ["Time", (mark) => moment(mark.at_ms)],
          [
            "",
            (mark) => (
              <button
                aria-label={`Show the time around ${mark.name} ${mark.text}`}
                onClick={() => select({ since: mark.at_ms - 5 * MINUTE, until: mark.at_ms + 5 * MINUTE })}
              >
                Show
              </button>
            ),
            "actions",
          ],
        ]}
      />
    </Card>
  );

/** The value of a datetime-local input. */
const localText = (ms) => new Date(ms - new Date(ms).getTimezoneOffset() * MINUTE).toISOString().slice(0, 16);

/** The fields select a time where dragging cannot: on a phone, and by keyboard. */
function TimeRange({ minutes, setMinutes, selected, select }) {
  const range = selected ?? { since: Date.now() - minutes * MINUTE, until: Date.now() };
  const input = (label, key) => (
    <label class="check">
      {label}
      <input
        type="datetime-local"
        value={localText(range[key])}
        onChange={(e) => e.target.value && select({ ...range, [key]: +new Date(e.target.value) })}
      />
    </label>
  );
  function choose(value) {
    select(value ? null : range);
    if (value) setMinutes(+value);
  }
  return (
    <div class="tools">
      <Choice label="Time range" value={selected ? "" : minutes} set={choose} options={[...PERIODS, ["", "Selected time"]]} />
      {selected && input("From", "since")}
      {selected && input("To", "until")}
      {!selected && <small class="for-mouse">Drag over a graph to zoom in and see the logs of that time.</small>}
    </div>
  );
}

export function Graphs({ name, node }) {
  const [minutes, setMinutes] = useState(60);
  const [selected, select] = useState(null);
  const library = useLibrary("plot");
  const history = useLoad(
    () => {
      const since_ms = selected?.since ?? Date.now() - minutes * MINUTE;
      return call("usage.history", { name, node, since_ms, until_ms: selected?.until });
    },
    JSON.stringify([minutes, selected]),
    minutes > 60 || selected?.until < Date.now() ? MINUTE : 5000,
  );
  const limits = useLoad(
    async () => name?.includes(".") && (await call("service.inspect", { name }, { whole: true })).spec.limits,
    "limits",
  ).data;
  return (
    <>
      <TimeRange {...{ minutes, setMinutes, selected, select }} />
      <Problem error={library.error} />
      <Loaded from={history}>
        {(data) => (
          <>
            {data.warnings.map((text) => (
              <p class="notice warn" key={text}>
                <Words text={text[0].toUpperCase() + text.slice(1)} />
              </p>
            ))}
            {!data.lines.length && <Empty>Nothing was recorded in this time.</Empty>}
            <div class="halves">
              {library.data && <Charts history={data} Plot={library.data.default} {...{ name, limits, select }} />}
            </div>
            {data.lines_omitted > 0 && (
              <small>{count(data.lines_omitted, "less busy line")} left out. Each app's page has its own.</small>
            )}
            <div class="halves">
              <Top {...CPU} title="Top services by CPU" history={data} />
              <Top {...MEMORY} title="Top services by memory" history={data} />
            </div>
            <Marks marks={data.marks} select={select} />
          </>
        )}
      </Loaded>
      {selected && may("logs.read") && (
        <>
          <h2>Logs of the selected time</h2>
          <Logs key={JSON.stringify(selected)} {...{ name, node }} {...selected} />
        </>
      )}
    </>
  );
}
