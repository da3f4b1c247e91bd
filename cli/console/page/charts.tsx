/** Charts of the live metrics that are collected while the page is open. */
import type { JSX } from "preact";
import { buildChartPath, computeAxisMaximum, computeTimeAxisSpanMs, type ChartSample } from "../model/chart";
import {
  computeVolumeUsage,
  computeCommitLatencies,
  METRICS_HISTORY_MS,
  extractMemberSamples,
  computeCommitRates,
} from "../model/rates";
import type { LiveClusterMetrics } from "../model/wire";
import { NoticeBanner } from "./components";

const [WIDTH, HEIGHT] = [300, 72];

interface ChartSeries {
  readonly name: string;
  readonly samples: readonly ChartSample[];
}

interface ChartProps {
  readonly title: string;
  readonly lines: readonly ChartSeries[];
  /** The smallest value that the top of the axis can have. */
  readonly minAxis: number;
  readonly format: (value: number) => string;
}

export function LiveMetricCharts({
  history,
}: {
  readonly history: readonly LiveClusterMetrics[];
}): JSX.Element {
  const now = history.at(-1);
  const names = (now?.members ?? []).map(({ name }) => name);
  const replicas = (now?.members ?? []).filter(({ role }) => role !== "primary").map(({ name }) => name);
  return (
    <>
      {now?.limitationNotice !== undefined && <NoticeBanner>{now.limitationNotice}</NoticeBanner>}
      <div class="curves">
        <Chart
          title="Commits per second"
          lines={[{ name: "primary", samples: computeCommitRates(history) }]}
          {...{ minAxis: 10, format: (value) => (value < 10 ? value.toFixed(1) : String(Math.round(value))) }}
        />
        <Chart
          title="Commit latency"
          lines={[{ name: "primary", samples: computeCommitLatencies(history) }]}
          {...{ minAxis: 5, format: formatMilliseconds }}
        />
        <Chart
          title="Replication lag"
          lines={replicas.map((name) => ({
            name,
            samples: extractMemberSamples(history, name, ({ lagMs }) => lagMs),
          }))}
          {...{ minAxis: 100, format: formatMilliseconds }}
        />
        <Chart
          title="Disk usage"
          lines={names.map((name) => ({
            name,
            samples: extractMemberSamples(history, name, computeVolumeUsage),
          }))}
          {...{ minAxis: 1, format: (value) => `${Math.round(value * 100)}%` }}
        />
      </div>
    </>
  );
}

const formatMilliseconds = (ms: number): string => {
  if (ms >= 1_000) return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;
  return `${ms < 10 && ms > 0 ? ms.toFixed(1) : Math.round(ms)} ms`;
};

function Chart({ title, lines, minAxis, format }: ChartProps): JSX.Element {
  const all = lines.flatMap(({ samples }) => samples);
  const known = all.flatMap(({ value }) => value ?? []);
  const latest = lines.flatMap(({ samples }) => samples.at(-1)?.value ?? []);
  const times = all.map(({ atMs }) => atMs);
  const toMs = Math.max(...times);
  const spanMs = computeTimeAxisSpanMs(times, METRICS_HISTORY_MS);
  const box = {
    width: WIDTH,
    height: HEIGHT,
    toMs,
    fromMs: toMs - spanMs,
    maxValue: computeAxisMaximum(known, minAxis),
  };
  const now = latest.length === 0 ? "unknown" : format(Math.max(...latest));
  return (
    <figure class="curve">
      <figcaption>
        {title}
        <strong>{now}</strong>
      </figcaption>
      <div class="plot">
        <p class="value-axis">
          <span>{format(box.maxValue)}</span>
          <span>0</span>
        </p>
        <svg
          viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${title}: ${now}`}
        >
          {lines.map(({ name, samples }) => (
            <path key={name} d={buildChartPath(samples, box)}>
              <title>{name}</title>
            </path>
          ))}
        </svg>
        <p class="scale">
          <span>{spanMs / 60_000} min ago</span>
          <span>now</span>
        </p>
      </div>
    </figure>
  );
}
