/** Samples the resource usage of a cluster's processes and reports term changes. */
import { readMemberStatuses } from "../kit/cluster/read";
import { summariseMeasurements, type BenchmarkResultRow } from "../kit/command/result";
import { printProgressLine, formatTextTable } from "../kit/command/terminal";
import { computeCpuPercent, readPodProcessUsage, type ProcessResourceUsage } from "../kit/cluster/usage";
import { MYSQL_POD_PROCESSES, type MysqlPodProcess } from "../../sandbox/faults";
import type { InstancePodSnapshot } from "../kit/cluster/snapshot";
import { sleep } from "../kit/waits";

const SAMPLE_MS = 10_000;
const MIB = 1024 ** 2;

export type ClusterUsageSample = Map<string, Partial<Record<MysqlPodProcess, ProcessResourceUsage>>>;

export interface SampledCluster {
  readonly namespace: string;
  readonly pods: readonly InstancePodSnapshot[];
  /** The term when sampling starts. */
  readonly term: number;
}

/** Takes samples for `forMs`, and prints each term change when it is detected. */
export async function sampleClusterUsage(
  { namespace, pods, term: first }: SampledCluster,
  forMs: number,
): Promise<ClusterUsageSample[]> {
  const end = Date.now() + forMs;
  const series: ClusterUsageSample[] = [await takeSample(namespace, pods)];
  let term = first;
  while (Date.now() < end) {
    await sleep(Math.min(SAMPLE_MS, end - Date.now()));
    series.push(await takeSample(namespace, pods));
    const now = Math.max(
      term,
      ...[...(await readMemberStatuses(pods)).values()].map((member) => member.term),
    );
    if (now > term) printProgressLine(`${new Date().toISOString()}  term ${term} -> ${now}`);
    term = now;
  }
  return series;
}

async function takeSample(
  namespace: string,
  pods: readonly InstancePodSnapshot[],
): Promise<ClusterUsageSample> {
  const readings = pods.map(
    async ({ name }) => [name, await readPodProcessUsage(`${namespace}/${name}`)] as const,
  );
  return new Map(await Promise.all(readings));
}

/** Summarises the memory and CPU usage per pod, and the total CPU usage of all pods. */
export function buildUsageRows(series: readonly ClusterUsageSample[]): BenchmarkResultRow[] {
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  const together = series
    .slice(1)
    .map((_, i) =>
      sum(MYSQL_POD_PROCESSES.flatMap((kind) => computeCpuPercentages(series.slice(i, i + 2), kind))),
    );
  return [...summariseMeasurements("whole cluster CPU", "% of a core", together), ...buildPerPodRows(series)];
}

function buildPerPodRows(series: readonly ClusterUsageSample[]): BenchmarkResultRow[] {
  return MYSQL_POD_PROCESSES.flatMap((kind) => {
    const memory = series.flatMap((one) => [...one.values()].flatMap((usage) => usage[kind]?.rssBytes ?? []));
    return [
      ...summariseMeasurements(
        `${kind} memory`,
        "MiB",
        memory.map((bytes) => bytes / MIB),
      ),
      ...summariseMeasurements(`${kind} CPU`, "% of a core", computeCpuPercentages(series, kind)),
    ];
  });
}

function computeCpuPercentages(series: readonly ClusterUsageSample[], kind: MysqlPodProcess): number[] {
  return series.slice(1).flatMap((sampleNow, i) =>
    [...sampleNow].flatMap(([pod, usage]) => {
      const before = series[i]?.get(pod)?.[kind];
      return computeCpuPercent(before, usage[kind], SAMPLE_MS) ?? [];
    }),
  );
}

export function formatUsageTable(rows: readonly BenchmarkResultRow[]): readonly string[] {
  const cells = rows.map((one) => [
    one.row,
    one.unit,
    ...[one.n, one.p50, one.p95, one.max].map((x) => x.toFixed(1)),
  ]);
  return formatTextTable(["per pod", "unit", "n", "p50", "p95", "max"], cells, [2, 3, 4, 5]);
}
