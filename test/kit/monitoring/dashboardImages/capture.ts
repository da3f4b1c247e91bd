/** Captures images of dashboards from the data in Prometheus. */
import { buildGrafanaDashboard } from "../../../../capabilities/monitoring/dashboards/grafana";
import type { DashboardDefinition } from "../../../../capabilities/monitoring/dashboards/panel";
import type { TestPrometheus } from "../prometheus";
import {
  renderDashboardSvg,
  type GrafanaDashboardLayout,
  type GrafanaPanelLayout,
  type ChartSeries,
} from "./render";

const POINTS = 120;

interface CaptureOptions {
  readonly fromMs: number;
  /** The value of each dashboard variable, as a regular expression. */
  readonly variableValues: Readonly<Record<string, string>>;
}

export async function captureDashboardSvg(
  prometheus: TestPrometheus,
  dashboard: DashboardDefinition,
  { fromMs, variableValues }: CaptureOptions,
): Promise<string> {
  const file = buildGrafanaDashboard(dashboard) as GrafanaDashboardLayout;
  const toMs = Date.now();
  const [from, to] = [fromMs / 1_000, toMs / 1_000];
  const timeRange = { from, to, step: Math.max(1, (to - from) / POINTS) };
  const series = new Map<number, readonly ChartSeries[]>();
  for (const [at, panel] of file.panels.entries())
    series.set(at, await queryPanelSeries(prometheus, panel, { timeRange, variableValues }));
  const variableLabels = dashboard.variables.map(
    ({ name, isMultiValue }) => `${name}: ${isMultiValue ? "All" : variableValues[name]}`,
  );
  return renderDashboardSvg({
    dashboard: file,
    variablesLabel: variableLabels.join(", "),
    series,
    fromMs,
    toMs,
  });
}

interface PanelQueryOptions extends Pick<CaptureOptions, "variableValues"> {
  readonly timeRange: Parameters<TestPrometheus["queryRange"]>[1];
}

async function queryPanelSeries(
  { queryInstant, queryRange: range }: TestPrometheus,
  { type, targets = [] }: GrafanaPanelLayout,
  { timeRange, variableValues }: PanelQueryOptions,
): Promise<readonly ChartSeries[]> {
  const all = await Promise.all(
    targets.map(async ({ expr, legendFormat }) => {
      const query = Object.entries(variableValues).reduce(
        (text, [name, is]) => text.replaceAll(`$${name}`, is),
        expr,
      );
      const response =
        type === "timeseries"
          ? await range(query, timeRange)
          : (await queryInstant(query)).map(({ metric, value }) => ({ metric, values: [value] }));
      return response.map(({ metric, values }) => ({
        name: legendFormat.replace(/\{\{(\w+)\}\}/g, (_, label: string) => metric[label] ?? ""),
        points: values
          .map(([time, value]) => [time, Number(value)] as const)
          .filter(([, value]) => Number.isFinite(value)),
      }));
    }),
  );
  return all.flat().filter(({ points }) => points.length > 0);
}
