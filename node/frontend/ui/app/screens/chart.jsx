// SPDX-License-Identifier: Apache-2.0
// One graph of the usage history, drawn by uPlot.
import { useEffect, useRef, useState } from "preact/hooks";
import { bytes, moment } from "../format.js";
import { Card } from "../widgets.jsx";

const BINARY = Array.from({ length: 50 }, (_, i) => 2 ** i);
const WHOLE = Array.from({ length: 30 }, (_, i) => [1, 2, 5][i % 3] * 10 ** Math.floor(i / 3));
const MINUTES = [0.5, 1, 2, 5, 10, 20, 30, 60, 120, 240, 480, 720, 1440, 2880, 7200, 14400];
const MARK_COLORS = { deploy: "--c4", failover: "--c3", backup: "--c2", "out-of-memory": "--c1" };
const hourOf = new Intl.DateTimeFormat(undefined, { timeStyle: "short", hourCycle: "h23" }).format;
const dayOf = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" }).format;
const css = (name) => () => getComputedStyle(document.body).getPropertyValue(name);

/** uPlot's columns: the times, and then each line's values, with `absent` where it has no point. */
function columns({ history, lines, value, absent = null }) {
  const { since_ms, until_ms, step_ms } = history;
  const times = Array.from({ length: (until_ms - since_ms) / step_ms }, (_, i) => since_ms + i * step_ms);
  return [
    times,
    ...lines.map((line) => {
      const values = new Map(line.points.map((point) => [point.at_ms, value(point)]));
      return times.map((time) => values.get(time) ?? absent);
    }),
  ];
}

/** A value without neighbors has no line that would show it. */
function lonePoints({ data }, series) {
  const values = data[series];
  return [...values.keys()].filter((i) => values[i] !== null && values[i - 1] == null && values[i + 1] == null);
}

function drawMarks({ ctx, bbox, valToPos }, marks) {
  ctx.save();
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio]);
  for (const { at_ms, kind } of marks) {
    const x = Math.min(valToPos(at_ms, "x", true), bbox.left + bbox.width);
    ctx.strokeStyle = css(MARK_COLORS[kind] ?? "--dim")();
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}

/** The hooks outlive a render, so they read the props from `now.current`. */
function plotOptions(now) {
  const { lines, names, format, least = 1024, isBinary = format === bytes } = now.current;
  const axis = { stroke: css("--dim"), grid: { stroke: css("--line"), width: 1 }, ticks: { show: false } };
  // Without the pointer over it, the legend shows the newest values.
  const legend = (words) => (plot, value, series, index) => {
    const shown = index === null ? plot.data[series].slice(-4).findLast((v) => v !== null) : value;
    return shown == null ? "–" : words(shown);
  };
  function onSelect(plot) {
    const { left, width } = plot.select;
    if (width < 4) return;
    const [since, until] = [left, left + width].map((x) => Math.round(plot.posToVal(x, "x")));
    plot.setSelect({ width: 0, height: 0 }, false);
    now.current.select({ since, until: until + now.current.history.step_ms });
  }
  return {
    ms: 1,
    cursor: { drag: { x: true, setScale: false }, y: false },
    hooks: { draw: [(plot) => drawMarks(plot, now.current.history.marks)], setSelect: [onSelect] },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(least, max * 1.15)] } },
    axes: [
      {
        ...axis,
        size: 30,
        space: 70,
        incrs: MINUTES.map((m) => m * 60000),
        values: (_plot, ticks, _axis, _space, step) => ticks.map((t) => (step >= 43200000 ? dayOf : hourOf)(t)),
      },
      { ...axis, size: 72, incrs: isBinary ? BINARY : WHOLE, values: (_, ticks) => ticks.map(format) },
    ],
    series: [
      { value: (_plot, time, _series, index) => (index === null || time == null ? "newest values" : moment(time)) },
      ...lines.map(({ name }) => {
        const i = names.indexOf(name);
        const stroke = css(`--c${[4, 3, 2, 5, 6, 1][i % 6]}`);
        const dash = [[], [6, 4], [2, 3]][Math.floor(i / 6) % 3];
        return { label: name, stroke, width: 2, dash, points: { size: 5, width: 0, fill: stroke, filter: lonePoints, show: true }, value: legend(format) };
      }),
    ],
  };
}

/**
 * Draws `value(point)` of the `lines` of `history`, which is a reply of usage.history. `names` decides the colors.
 * Dragging over it calls `select({since, until})`.
 */
export function Chart({ Plot, title, note, ...props }) {
  const { lines, value, format, history } = props;
  const box = useRef(null),
    plot = useRef(null),
    now = useRef(null);
  const [isDark, setDark] = useState();
  now.current = props;
  useEffect(() => {
    const element = box.current;
    const size = () => ({ width: element.clientWidth, height: 190 });
    const made = (plot.current = new Plot({ ...plotOptions(now), ...size() }, columns(props), element));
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
  }, [lines.map((line) => line.name).join(), props.names.join(), isDark]);
  useEffect(() => plot.current.setData(columns(props)), [history]);
  const peaks = lines.map(({ name, points }) => {
    const peak = points.reduce((a, b) => (value(b) > value(a) ? b : a));
    return `${name} ${format(value(peak) ?? 0)} at ${moment(peak.at_ms)}`;
  });
  return (
    <Card title={title} beside={note && <small>{note}</small>}>
      <div class="chart" ref={box} role="img" aria-label={`${title}, highest values: ${peaks.join(", ")}`} />
    </Card>
  );
}
