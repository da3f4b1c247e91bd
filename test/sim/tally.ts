/** Aggregates the results of many schedules. */
import type { SimulatedFaultKind } from "./faults";
import type { FaultScheduleResult } from "./schedule";

export interface SimulationFailure {
  readonly seed: number;
  readonly failure: string;
}

/** Settling times are multiples of the simulation's polling interval. */
const BUCKET_MS = 25;

/** Contains only plain data, because it is sent between processes. */
export interface SimulationTotals {
  schedules: number;
  acknowledged: number;
  terms: number;
  checks: number;
  changes: number;
  recoveries: number;
  faults: Partial<Record<SimulatedFaultKind, number>>;
  /** A histogram of settling times, in 25 ms buckets. */
  settleHistogram: Record<number, number>;
  failures: SimulationFailure[];
}

export const createSimulationTotals = (): SimulationTotals => ({
  schedules: 0,
  acknowledged: 0,
  terms: 0,
  checks: 0,
  changes: 0,
  recoveries: 0,
  faults: {},
  settleHistogram: {},
  failures: [],
});

export function addScheduleResult(tally: SimulationTotals, verdict: FaultScheduleResult): void {
  tally.schedules++;
  for (const key of ["acknowledged", "terms", "checks", "changes", "recoveries"] as const)
    tally[key] += verdict[key];
  for (const { kind } of verdict.faults) tally.faults[kind] = (tally.faults[kind] ?? 0) + 1;
  const bucket = Math.round(verdict.settleMs / BUCKET_MS);
  tally.settleHistogram[bucket] = (tally.settleHistogram[bucket] ?? 0) + 1;
  if (verdict.failure !== undefined) tally.failures.push({ seed: verdict.seed, failure: verdict.failure });
}

export function mergeSimulationTotals(to: SimulationTotals, more: SimulationTotals): void {
  for (const key of ["schedules", "acknowledged", "terms", "checks", "changes", "recoveries"] as const)
    to[key] += more[key];
  for (const [kind, count] of Object.entries(more.faults) as [SimulatedFaultKind, number][])
    to.faults[kind] = (to.faults[kind] ?? 0) + count;
  for (const [bucket, count] of Object.entries(more.settleHistogram))
    to.settleHistogram[Number(bucket)] = (to.settleHistogram[Number(bucket)] ?? 0) + count;
  to.failures.push(...more.failures);
}

/** Formats counts, rates, faults by kind and failures by kind. */
export function formatSimulationSummary(tally: SimulationTotals, seconds: number): string[] {
  const { schedules, acknowledged, terms, checks, changes, recoveries, failures } = tally;
  const faults = Object.entries(tally.faults).sort(([, a], [, b]) => b - a);
  const all = faults.reduce((sum, [, count]) => sum + count, 0);
  return [
    `${formatNumber(schedules)} schedules in ${seconds.toFixed(0)} s, ${(schedules / Math.max(seconds, 0.001)).toFixed(0)} per second: ` +
      `${formatNumber(acknowledged)} commits acknowledged, ${formatNumber(terms)} terms won, ${formatNumber(changes)} configuration changes, ` +
      `${formatNumber(recoveries)} recoveries, ${formatNumber(checks)} checks`,
    `${formatNumber(all)} faults: ${faults.map(([kind, count]) => `${kind} ${formatNumber(count)}`).join(", ")}`,
    `settling time in simulated ms: p50 ${computeSettleQuantile(tally, 0.5)}, p99 ${computeSettleQuantile(tally, 0.99)}, max ${computeSettleQuantile(tally, 1)}`,
    ...[...groupSeedsByKind(failures)].map(
      ([kind, seeds]) => `${kind}: ${seeds.length} (seeds ${seeds.slice(0, 10).join(", ")})`,
    ),
  ];
}

function groupSeedsByKind(failures: readonly SimulationFailure[]): Map<string, number[]> {
  const kinds = new Map<string, number[]>();
  for (const { seed, failure } of failures) {
    const kind = failure.split(":", 1)[0] ?? "";
    kinds.set(kind, [...(kinds.get(kind) ?? []), seed]);
  }
  return kinds;
}

function computeSettleQuantile({ settleHistogram, schedules }: SimulationTotals, quantile: number): number {
  let left = Math.ceil(schedules * quantile);
  const buckets = Object.keys(settleHistogram)
    .map(Number)
    .sort((a, b) => a - b);
  return BUCKET_MS * (buckets.find((bucket) => (left -= settleHistogram[bucket] ?? 0) <= 0) ?? 0);
}

const formatNumber = (count: number): string => count.toLocaleString("en-US");
