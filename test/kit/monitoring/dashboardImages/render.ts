/**
 * Renders a Grafana dashboard definition and its data as SVG, with Grafana's layout, titles, legends and
 * units.
 */
import type { GrafanaUnit } from "../../../../capabilities/monitoring/dashboards/panel";
import { renderSvgDocument, renderSvgShape, renderSvgText } from "../../command/svg";
import { formatGrafanaValue } from "./units";

/** The fields of a Grafana dashboard file that the renderer uses. */
export interface GrafanaDashboardLayout {
  readonly title: string;
  readonly panels: readonly GrafanaPanelLayout[];
}

export interface GrafanaPanelLayout {
  readonly title: string;
  readonly type: "row" | "timeseries" | "stat" | "table";
  readonly gridPos: { readonly x: number; readonly y: number; readonly w: number; readonly h: number };
  readonly fieldConfig?: { readonly defaults: { readonly unit: GrafanaUnit } };
  readonly options?: { readonly textMode?: string };
  readonly targets?: readonly { readonly expr: string; readonly legendFormat: string }[];
}

export interface ChartSeries {
  readonly name: string;
  readonly points: readonly (readonly [seconds: number, value: number])[];
}

export interface DashboardRenderInput {
  readonly dashboard: GrafanaDashboardLayout;
  /** The selected variable values, as shown in the header. */
  readonly variablesLabel: string;
  /** The series of each panel, by its index in the file. */
  readonly series: ReadonlyMap<number, readonly ChartSeries[]>;
  readonly fromMs: number;
  readonly toMs: number;
}

const WIDTH = 1_200;
const COLUMN_WIDTH = WIDTH / 24;
const ROW_HEIGHT = 34;
const GAP = 8;
const HEADER_HEIGHT = 44;
const FONT_SIZE = 11;
/** The average width of a character at FONT_SIZE. */
const CHARACTER_WIDTH = 5.9;

/** The first colours of Grafana's classic palette. */
const COLOURS = [
  ...["#73bf69", "#f2a93b", "#5794f2", "#e0575b", "#b877d9", "#ff780a", "#37872d", "#8ab8ff", "#c4162a"],
  ...["#705da0", "#8f3bb8", "#3274d9"],
];
const colour = (at: number): string => COLOURS[at % COLOURS.length] ?? "#888888";
const [INK, PALE, LINE] = ["#24292e", "#6e7781", "#e1e4e8"];

interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export function renderDashboardSvg(renderInput: DashboardRenderInput): string {
  const { dashboard, variablesLabel } = renderInput;
  const bottom = Math.max(...dashboard.panels.map(({ gridPos: { y, h } }) => y + h));
  const content = dashboard.panels.flatMap((panel, at) => renderPanel(panel, at, renderInput));
  const head = [
    renderSvgText(dashboard.title, { x: GAP, y: 26, fill: INK, "font-size": 17, "font-weight": 600 }),
    renderSvgText(variablesLabel, {
      x: WIDTH - GAP,
      y: 26,
      fill: PALE,
      "font-size": 12,
      "text-anchor": "end",
    }),
  ];
  return renderSvgDocument(WIDTH, HEADER_HEIGHT + bottom * ROW_HEIGHT + GAP, [...head, ...content]);
}

function renderPanel(panel: GrafanaPanelLayout, at: number, renderInput: DashboardRenderInput): string[] {
  const { x, y, w, h } = panel.gridPos;
  const box = {
    x: x * COLUMN_WIDTH + GAP / 2,
    y: HEADER_HEIGHT + y * ROW_HEIGHT,
    width: w * COLUMN_WIDTH - GAP,
    height: h * ROW_HEIGHT - GAP,
  };
  if (panel.type === "row")
    return [
      renderSvgText(panel.title, {
        x: box.x + 4,
        y: box.y + 19,
        fill: INK,
        "font-size": 14,
        "font-weight": 600,
      }),
    ];
  const frame = renderSvgShape("rect", { ...box, rx: 3, fill: "#ffffff", stroke: LINE });
  const title = renderSvgText(truncateToWidth(panel.title, box.width - 16, 1.2), {
    x: box.x + 8,
    y: box.y + 18,
    fill: INK,
    "font-size": 12,
    "font-weight": 600,
  });
  const series = renderInput.series.get(at) ?? [];
  const contentBox = { x: box.x + 8, y: box.y + 26, width: box.width - 16, height: box.height - 32 };
  if (series.length === 0) return [frame, title, noData(contentBox)];
  const unit = panel.fieldConfig?.defaults.unit ?? "short";
  const content =
    panel.type === "stat"
      ? renderStatPanel(panel, series, { contentBox, unit, nowMs: renderInput.toMs })
      : [];
  return [
    frame,
    title,
    ...content,
    ...(panel.type === "timeseries" ? renderTimeSeriesPanel(series, { contentBox, unit, renderInput }) : []),
  ];
}

const noData = ({ x, y, width, height }: Box): string =>
  renderSvgText("No data", { x: x + width / 2, y: y + height / 2, fill: PALE, "text-anchor": "middle" });

function truncateToWidth(label: string, width: number, scale = 1): string {
  const max = Math.floor(width / (CHARACTER_WIDTH * scale));
  return label.length <= max ? label : `${label.slice(0, Math.max(1, max - 1))}…`;
}

interface StatPanelOptions {
  readonly contentBox: Box;
  readonly unit: GrafanaUnit;
  readonly nowMs: number;
}

/**
 * Shows the last value of each series. Names appear only if there are several series or the panel requests
 * them.
 */
function renderStatPanel(
  { options }: GrafanaPanelLayout,
  series: readonly ChartSeries[],
  { contentBox, unit, nowMs }: StatPanelOptions,
): string[] {
  const height = contentBox.height / series.length;
  const size = Math.min(series.length === 1 ? 24 : 17, height * 0.6);
  return series.flatMap(({ name, points }, at) => {
    const value = formatGrafanaValue(points.at(-1)?.[1] ?? NaN, unit, nowMs);
    const middle = contentBox.y + height * (at + 0.5) + size / 3;
    const big = { fill: "#37872d", "font-size": size, "font-weight": 600 };
    if (options?.textMode === "name" || series.length === 1)
      return [
        renderSvgText(options?.textMode === "name" ? name : value, {
          x: contentBox.x + contentBox.width / 2,
          y: middle,
          "text-anchor": "middle",

          ...big,
          "font-size": Math.min(size, (contentBox.width / Math.max(name.length, value.length)) * 1.7),
        }),
      ];
    return [
      renderSvgText(name, { x: contentBox.x, y: middle, fill: PALE, "font-size": FONT_SIZE }),
      renderSvgText(value, { x: contentBox.x + contentBox.width, y: middle, "text-anchor": "end", ...big }),
    ];
  });
}

interface TimeSeriesPanelOptions {
  readonly contentBox: Box;
  readonly unit: GrafanaUnit;
  readonly renderInput: DashboardRenderInput;
}

const MAX_LEGEND_LINES = 3;
const LEGEND_LINE_HEIGHT = 15;
const AXIS_WIDTH = 58;

function renderTimeSeriesPanel(
  series: readonly ChartSeries[],
  { contentBox, unit, renderInput }: TimeSeriesPanelOptions,
): string[] {
  const legend = layOutLegend(series, contentBox.width);
  const plot = {
    x: contentBox.x + AXIS_WIDTH,
    y: contentBox.y + 6,
    width: contentBox.width - AXIS_WIDTH - 4,
    height: contentBox.height - 26 - legend.length * LEGEND_LINE_HEIGHT,
  };
  const [max, step] = chooseAxisScale(
    Math.max(0, ...series.flatMap(({ points }) => points.map(([, value]) => value))),
    unit,
  );
  const { fromMs, toMs } = renderInput;
  const toY = (value: number): number => plot.y + plot.height * (1 - value / max);
  const toX = (ms: number): number => plot.x + (plot.width * (ms - fromMs)) / (toMs - fromMs);
  const marks = Array.from({ length: Math.round(max / step) + 1 }, (_, at) => at * step);
  const grid = marks.flatMap((value) => [
    renderSvgShape("line", {
      x1: plot.x,
      x2: plot.x + plot.width,
      y1: toY(value),
      y2: toY(value),
      stroke: LINE,
    }),
    renderSvgText(formatGrafanaValue(value, unit, toMs), {
      x: plot.x - 5,
      y: toY(value) + 4,
      fill: PALE,
      "font-size": 10,
      "text-anchor": "end",
    }),
  ]);
  const times = [0.05, 0.35, 0.65, 0.95].map((part) => {
    const ms = fromMs + part * (toMs - fromMs);
    const clock = new Date(ms).toISOString().slice(11, 16);
    return renderSvgText(clock, {
      x: toX(ms),
      y: plot.y + plot.height + 14,
      fill: PALE,
      "font-size": 10,
      "text-anchor": "middle",
    });
  });
  const polylines = series.map(({ points }, at) =>
    renderSvgShape("polyline", {
      points: points.map(([s, value]) => `${toX(s * 1_000).toFixed(1)},${toY(value).toFixed(1)}`).join(" "),
      fill: "none",
      stroke: colour(at),
      "stroke-width": 1.4,
      "stroke-linejoin": "round",
    }),
  );
  const legendTop = plot.y + plot.height + 28;
  const names = legend.flatMap((line, row) =>
    line.flatMap(({ name, seriesIndex, x }) => [
      renderSvgShape("rect", {
        x: contentBox.x + x,
        y: legendTop + row * LEGEND_LINE_HEIGHT - 4,
        width: 10,
        height: 3,
        fill: colour(seriesIndex),
      }),
      renderSvgText(name, {
        x: contentBox.x + x + 14,
        y: legendTop + row * LEGEND_LINE_HEIGHT,
        fill: INK,
        "font-size": FONT_SIZE,
      }),
    ]),
  );
  return [...grid, ...times, ...polylines, ...names];
}

interface LegendEntry {
  readonly name: string;
  readonly seriesIndex: number;
  readonly x: number;
}

/** Wraps the legend into lines, and omits the entries that do not fit. */
function layOutLegend(series: readonly ChartSeries[], width: number): readonly (readonly LegendEntry[])[] {
  const all: LegendEntry[][] = [[]];
  let x = 0;
  for (const [seriesIndex, { name }] of series.entries()) {
    const shown = truncateToWidth(name, width - 20);
    const own = 26 + shown.length * CHARACTER_WIDTH;
    if (x > 0 && x + own > width) {
      if (all.length === MAX_LEGEND_LINES) break;
      all.push([]);
      x = 0;
    }
    all.at(-1)?.push({ name: shown, seriesIndex, x });
    x += own;
  }
  return all;
}

/** Chooses a round step that gives four or five ticks, and a top tick that no value exceeds. */
function chooseAxisScale(max: number, unit: GrafanaUnit): readonly [top: number, step: number] {
  if (max <= 0) return [1, 1];
  if (unit === "percentunit" && max <= 1 && max > 0.5) return [1, 0.25];
  const base = unit === "bytes" ? 1_024 ** Math.floor(Math.log(max) / Math.log(1_024)) : 1;
  const raw = max / base / 4;
  const power = 10 ** Math.floor(Math.log10(raw));
  const step = ([1, 2, 2.5, 5, 10].find((one) => one * power >= raw) ?? 10) * power * base;
  return [Math.ceil(max / step - 1e-9) * step, step];
}
