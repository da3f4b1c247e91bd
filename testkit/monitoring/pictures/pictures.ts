/** Captures images of dashboards from the data in Prometheus. */
import { grafanaOf } from "../../../capabilities/monitoring/dashboards/grafana";
import type { Dashboard } from "../../../capabilities/monitoring/dashboards/panel";
import type { Prometheus } from "../prometheus";
import { drawn, type Drawn, type DrawnPanel, type Series } from "./draw";

const POINTS = 120;

interface Told {
  readonly fromMs: number;
  /** The value of each dashboard variable, as a regular expression. */
  readonly chosen: Readonly<Record<string, string>>;
}

export async function pictureOf(
  prometheus: Prometheus,
  dashboard: Dashboard,
  { fromMs, chosen }: Told,
): Promise<string> {
  const file = grafanaOf(dashboard) as Drawn;
  const toMs = Date.now();
  const [from, to] = [fromMs / 1_000, toMs / 1_000];
  const span = { from, to, step: Math.max(1, (to - from) / POINTS) };
  const series = new Map<number, readonly Series[]>();
  for (const [at, panel] of file.panels.entries())
    series.set(at, await seriesIn(prometheus, panel, { span, chosen }));
  const says = dashboard.variables.map(({ name, isMany }) => `${name}: ${isMany ? "All" : chosen[name]}`);
  return drawn({ dashboard: file, chosen: says.join(", "), series, fromMs, toMs });
}

interface Question extends Pick<Told, "chosen"> {
  readonly span: Parameters<Prometheus["range"]>[1];
}

async function seriesIn(
  { ask, range }: Prometheus,
  { type, targets = [] }: DrawnPanel,
  { span, chosen }: Question,
): Promise<readonly Series[]> {
  const all = await Promise.all(
    targets.map(async ({ expr, legendFormat }) => {
      const query = Object.entries(chosen).reduce(
        (text, [name, is]) => text.replaceAll(`$${name}`, is),
        expr,
      );
      const answer =
        type === "timeseries"
          ? await range(query, span)
          : (await ask(query)).map(({ metric, value }) => ({ metric, values: [value] }));
      return answer.map(({ metric, values }) => ({
        name: legendFormat.replace(/\{\{(\w+)\}\}/g, (_, label: string) => metric[label] ?? ""),
        points: values
          .map(([time, value]) => [time, Number(value)] as const)
          .filter(([, value]) => Number.isFinite(value)),
      }));
    }),
  );
  return all.flat().filter(({ points }) => points.length > 0);
}
