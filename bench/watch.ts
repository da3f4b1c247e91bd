/** Samples the resource usage of a cluster's processes and reports term changes. */
import { readMembers } from "../testkit/cluster/read";
import { row, type Row } from "../testkit/command/result";
import { note, table } from "../testkit/command/terminal";
import { cpuPercent, podUsage, type Usage } from "../testkit/cluster/usage";
import { PROCESSES, type ProcessKind } from "../sandbox/faults";
import type { PodView } from "../testkit/cluster/view";
import { sleep } from "../testkit/waits";

const SAMPLE_MS = 10_000;
const MIB = 1024 ** 2;

export type Sample = Map<string, Partial<Record<ProcessKind, Usage>>>;

export interface Watched {
  readonly namespace: string;
  readonly pods: readonly PodView[];
  /** The term when sampling starts. */
  readonly term: number;
}

/** Takes samples for `forMs`, and prints each term change when it is detected. */
export async function watchIdle({ namespace, pods, term: first }: Watched, forMs: number): Promise<Sample[]> {
  const end = Date.now() + forMs;
  const series: Sample[] = [await sample(namespace, pods)];
  let term = first;
  while (Date.now() < end) {
    await sleep(Math.min(SAMPLE_MS, end - Date.now()));
    series.push(await sample(namespace, pods));
    const now = Math.max(term, ...[...(await readMembers(pods)).values()].map((member) => member.term));
    if (now > term) note(`${new Date().toISOString()}  term ${term} -> ${now}`);
    term = now;
  }
  return series;
}

async function sample(namespace: string, pods: readonly PodView[]): Promise<Sample> {
  const readings = pods.map(async ({ name }) => [name, await podUsage(`${namespace}/${name}`)] as const);
  return new Map(await Promise.all(readings));
}

/** Summarises the memory and CPU usage per pod, and the total CPU usage of all pods. */
export function figures(series: readonly Sample[]): Row[] {
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
  const together = series
    .slice(1)
    .map((_, i) => sum(PROCESSES.flatMap((kind) => shares(series.slice(i, i + 2), kind))));
  return [...row("whole cluster CPU", "% of a core", together), ...perPod(series)];
}

function perPod(series: readonly Sample[]): Row[] {
  return PROCESSES.flatMap((kind) => {
    const memory = series.flatMap((one) => [...one.values()].flatMap((usage) => usage[kind]?.rssBytes ?? []));
    return [
      ...row(
        `${kind} memory`,
        "MiB",
        memory.map((bytes) => bytes / MIB),
      ),
      ...row(`${kind} CPU`, "% of a core", shares(series, kind)),
    ];
  });
}

function shares(series: readonly Sample[], kind: ProcessKind): number[] {
  return series.slice(1).flatMap((sampleNow, i) =>
    [...sampleNow].flatMap(([pod, usage]) => {
      const before = series[i]?.get(pod)?.[kind];
      return cpuPercent(before, usage[kind], SAMPLE_MS) ?? [];
    }),
  );
}

export function usageTable(rows: readonly Row[]): readonly string[] {
  const cells = rows.map((one) => [
    one.row,
    one.unit,
    ...[one.n, one.p50, one.p95, one.max].map((x) => x.toFixed(1)),
  ]);
  return table(["per pod", "unit", "n", "p50", "p95", "max"], cells, [2, 3, 4, 5]);
}
