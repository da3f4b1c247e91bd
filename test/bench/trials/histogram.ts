/**
 * Draws the histograms of one scenario, with a panel per cluster. They share a logarithmic axis, which keeps
 * tenfold differences readable.
 */
import { computePercentiles } from "../../kit/command/percentiles";
import { renderSvgBar, renderSvgDocument, renderSvgShape, renderSvgText } from "../../kit/command/svg";

export interface HistogramPanel {
  readonly title: string;
  readonly colour: string;
  /** Durations in milliseconds. */
  readonly values: readonly number[];
}

const WIDTH = 720;
const LEFT = 20;
const RIGHT = 20;
const TOP = 34;
const PANEL_HEIGHT = 110;
const GAP = 34;
const BINS_PER_DECADE = 20;
/** Grid lines are drawn at these multiples of each power of ten. */
const GRID_STEPS = [1, 2, 5];

interface Axis {
  /** Both bounds are exponents of ten. */
  readonly low: number;
  readonly high: number;
}

/** Returns an axis of one or more whole decades that covers all values. */
export function computeLogarithmicAxis(values: readonly number[]): Axis {
  const logs = values.filter((value) => value > 0).map(Math.log10);
  const low = Math.floor(Math.min(...logs, 2));
  return { low, high: Math.max(low + 1, Math.ceil(Math.max(...logs, low + 1))) };
}

const computeX = ({ low, high }: Axis, value: number): number =>
  LEFT + ((Math.log10(Math.max(value, 10 ** low)) - low) / (high - low)) * (WIDTH - LEFT - RIGHT);

export function countValuesPerBin(values: readonly number[], { low, high }: Axis): number[] {
  const counts = Array.from({ length: (high - low) * BINS_PER_DECADE }, () => 0);
  for (const value of values) {
    const at = Math.floor((Math.log10(Math.max(value, 10 ** low)) - low) * BINS_PER_DECADE);
    const i = Math.min(Math.max(at, 0), counts.length - 1);
    counts[i] = (counts[i] ?? 0) + 1;
  }
  return counts;
}

const formatTick = (ms: number): string => (ms < 1000 ? `${ms} ms` : `${ms / 1000} s`);

/** Returns the chart as SVG, omitting panels without values. */
export function renderHistogram(title: string, panels: readonly HistogramPanel[]): string {
  const shown = panels.filter(({ values }) => values.length > 0);
  const axis = computeLogarithmicAxis(shown.flatMap(({ values }) => values));
  const height = TOP + shown.length * (PANEL_HEIGHT + GAP);
  const content = shown.flatMap((panel, i) => renderPanel(panel, axis, TOP + i * (PANEL_HEIGHT + GAP)));
  return renderSvgDocument(WIDTH, height, [
    renderSvgText(title, { x: LEFT, y: 20, "font-weight": "bold", "font-size": 14 }),
    ...content,
  ]);
}

function renderPanel(panel: HistogramPanel, axis: Axis, top: number): string[] {
  const bottom = top + PANEL_HEIGHT;
  const counts = countValuesPerBin(panel.values, axis);
  const maxCount = Math.max(...counts);
  const bars = counts.flatMap((count, i) => {
    if (count === 0) return [];
    const from = 10 ** (axis.low + i / BINS_PER_DECADE);
    const to = 10 ** (axis.low + (i + 1) / BINS_PER_DECADE);
    const barHeight = (count / maxCount) * (PANEL_HEIGHT - 20);
    const place = {
      x: computeX(axis, from),
      y: bottom - barHeight,
      width: computeX(axis, to) - computeX(axis, from) - 1,
    };
    return [
      renderSvgBar(`${Math.round(from)} to ${Math.round(to)} ms: ${count}`, {
        ...place,
        height: barHeight,
        fill: panel.colour,
      }),
    ];
  });
  return [
    ...renderGrid(axis, top, bottom),
    ...bars,
    renderSvgText(formatCaption(panel), { x: LEFT, y: top + 10 }),
  ];
}

function renderGrid(axis: Axis, top: number, bottom: number): string[] {
  const ticks = Array.from({ length: axis.high - axis.low }, (_, i) => 10 ** (axis.low + i))
    .flatMap((decade) => GRID_STEPS.map((step) => step * decade))
    .concat(10 ** axis.high);
  const label = { y: bottom + 14, "text-anchor": "middle", fill: "#666666", "font-size": 10 };
  return ticks.flatMap((tick) => {
    const x = computeX(axis, tick);
    return [
      renderSvgShape("line", { x1: x, x2: x, y1: top + 16, y2: bottom, stroke: "#e4e4e4" }),
      renderSvgText(formatTick(tick), { x, ...label }),
    ];
  });
}

function formatCaption({ title, values }: HistogramPanel): string {
  const found = computePercentiles(values);
  if (!found) return title;
  const { n, p50, p95, p99, max } = found;
  return `${title}: n ${n}, p50 ${p50}, p95 ${p95}, p99 ${p99}, max ${max} ms`;
}
