// SPDX-License-Identifier: Apache-2.0
// Use over time, a line for each node. uPlot is loaded with the first graph.
import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "../api.js";
import { askNodes, cluster, useLoad } from "../cluster.js";
import { bytes, clock, cores, sum } from "../format.js";
import { useLibrary } from "../lazy.jsx";
import { Bar, Card, Choice, Empty, Loaded, Missing, Name, Problem, Table } from "../widgets.jsx";

const STEPS = 360; // as node/frontend/ui/samples.h
const rate = (n) => `${bytes(n)}/s`;
const CHARTS = [
  { title: "CPU (100% is one core)", field: "cpu_micro", format: cores, least: 10000 },
  { title: "Memory", field: "memory_bytes", format: bytes },
  { title: "Task network in", field: "rx_bytes", format: rate },
  { title: "Task network out", field: "tx_bytes", format: rate },
  { title: "Disk", field: "disk_bytes", format: bytes, nodesOnly: true },
];
const BINARY = Array.from({ length: 50 }, (_, i) => 2 ** i);
const css = (name) => () => getComputedStyle(document.body).getPropertyValue(name);

/** uPlot's columns: the times, then each node's values, with null where it has no sample. */
function columns(sampled, field) {
  const step = sampled[0].step_ms;
  const last = Math.max(...sampled.map((n) => n.points.at(-1).at_ms));
  const first = Math.min(...sampled.map((n) => n.points[0].at_ms));
  const length = Math.max(30, Math.min(STEPS, (last - first) / step + 1));
  const times = Array.from({ length }, (_, i) => last - (length - 1 - i) * step);
  return [
    times,
    ...sampled.map((n) => {
      const values = new Map(n.points.map((p) => [p.at_ms, p[field]]));
      return times.map((t) => values.get(t) ?? null);
    }),
  ];
}

function plotOptions({ sampled, format, least = 1024 }) {
  const axis = { stroke: css("--dim"), grid: { stroke: css("--line"), width: 1 }, ticks: { show: false } };
  // Without the pointer over it, the legend shows the newest values.
  const legend = (words) => (plot, value, series, index) => {
    const shown = index === null ? plot.data[series].slice(-2).findLast((v) => v !== null) : value;
    return shown == null ? "–" : words(shown);
  };
  return {
    ms: 1,
    cursor: { drag: { x: false }, y: false },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(least, max * 1.15)] } },
    axes: [
      {
        ...axis,
        size: 30,
        space: 70,
        incrs: [1, 2, 5, 10, 20, 30, 60, 120, 240, 480, 720].map((m) => m * 60000),
        values: (_, ticks) => ticks.map((t) => clock(t).slice(0, -3)),
      },
      { ...axis, size: 72, ...(format !== cores && { incrs: BINARY }), values: (_, ticks) => ticks.map(format) },
    ],
    series: [
      { value: legend(clock) },
      ...sampled.map(({ node }) => {
        const i = cluster.nodes.findIndex((n) => n.name === node);
        const stroke = css(`--c${[4, 3, 2, 5, 6, 1][i % 6]}`);
        return {
          label: node,
          stroke,
          width: 2,
          dash: i > 5 ? [6, 4] : [],
          points: { size: 3, fill: stroke },
          value: legend(format),
        };
      }),
    ],
  };
}

function Chart({ Plot, limit, ...chart }) {
  const { title, field, format, sampled } = chart;
  const box = useRef(null),
    plot = useRef(null);
  const [isDark, setDark] = useState();
  useEffect(() => {
    const element = box.current;
    const size = () => ({ width: element.clientWidth, height: 190 });
    const made = (plot.current = new Plot({ ...plotOptions(chart), ...size() }, columns(sampled, field), element));
    const observer = new ResizeObserver(() => requestAnimationFrame(() => element.isConnected && made.setSize(size())));
    observer.observe(element);
    // A canvas keeps its colors until it is drawn again.
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.onchange = () => setDark(scheme.matches);
    return () => {
      scheme.onchange = null;
      observer.disconnect();
      made.destroy();
    };
  }, [sampled.map((n) => n.node).join(), isDark]);
  useEffect(() => plot.current.setData(columns(sampled, field)), [sampled]);
  const newest = sampled.map((n) => `${n.node} ${format(n.points.at(-1)[field])}`).join(", ");
  return (
    <Card title={title} beside={limit > 0 && <small>limit {format(limit)} per task</small>}>
      <div class="chart" ref={box} role="img" aria-label={`${title}, latest values: ${newest}`} />
    </Card>
  );
}

function Top({ answers, title, field, format }) {
  const all = answers.flatMap((a) => a.services ?? []);
  const rows = [...new Set(all.map((s) => s.name))]
    .map((name) => ({ name, value: sum(all, (s) => (s.name === name ? s.now[field] : 0)) }))
    .sort((a, b) => b.value - a.value)
    .slice(0, 10);
  return (
    rows.length > 1 && (
      <Card title={title}>
        <Table
          rows={rows}
          columns={[
            ["Service", (r) => <Name of={`${r.name}/graphs`}>{r.name}</Name>],
            [
              "Current",
              (r) => (
                <div class="gauge">
                  {format(r.value)}
                  <Bar part={r.value} whole={rows[0].value} />
                </div>
              ),
            ],
          ]}
        />
      </Card>
    )
  );
}

/** Only new points are fetched. A node that does not answer keeps those it had. */
async function readOn(nodes, request, before) {
  const old = (node) => before?.find((a) => a.node === node) ?? { points: [] };
  const answers = await askNodes(nodes, (node) =>
    call("usage.list", { ...request, node, since_ms: old(node).points.at(-1)?.at_ms }),
  );
  return answers.map(({ points = [], ...answer }) => ({
    step_ms: old(answer.node).step_ms,
    ...answer,
    points: [...old(answer.node).points.filter((p) => p.at_ms !== points[0]?.at_ms), ...points].slice(-STEPS),
  }));
}

export function Graphs({ name, node }) {
  const [period, setPeriod] = useState("hour");
  const nodes = cluster.nodes.filter((n) => !node || n.name === node);
  const library = useLibrary("plot");
  const usage = useLoad((before) => readOn(nodes, { name, day: period === "day" }, before), period, 5000);
  const limits = useLoad(
    async () => name?.includes(".") && (await call("service.inspect", { name }, { whole: true })).spec.limits,
    "limits",
  ).data;
  const limit = { cpu_micro: limits?.cpu_milli * 1000, memory_bytes: limits?.memory_bytes };
  const sampled = usage.data?.filter((a) => a.points.length) ?? [];
  return (
    <>
      <div class="tools">
        <Choice
          label="Time range"
          value={period}
          set={setPeriod}
          options={[
            ["hour", "Last hour"],
            ["day", "Last 24 hours"],
          ]}
        />
        <small>Recording starts when you first open the web UI, and resets when a node's daemon restarts.</small>
      </div>
      <Problem error={library.error} />
      <Loaded from={usage}>
        {(answers) => (
          <>
            <Missing answers={answers} what="metrics" />
            {!sampled.length && <Empty>No data yet. Running tasks are sampled every 10 seconds.</Empty>}
            <div class="halves">
              {sampled.length > 0 &&
                library.data &&
                CHARTS.filter((c) => !(c.nodesOnly && name)).map((c) => (
                  <Chart key={c.field} {...c} Plot={library.data.default} sampled={sampled} limit={limit[c.field]} />
                ))}
            </div>
            <div class="halves">
              <Top {...CHARTS[0]} title="Top services by CPU" answers={answers} />
              <Top {...CHARTS[1]} title="Top services by memory" answers={answers} />
            </div>
          </>
        )}
      </Loaded>
    </>
  );
}
