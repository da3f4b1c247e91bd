/** Judges what an endurance run observed. Pure. */
import { formatWriterRowKey } from "../kit/clients/member";
import type { WriteLogEntry } from "../kit/clients/outage";
import { checkRows, type RowFindings } from "../kit/clients/rowChecker";
import { computePercentiles } from "../kit/command/percentiles";
import type { PlannedIncident } from "./plan";

/** An incident lasts from its injection until the cluster is healthy again. Times are in epoch milliseconds. */
export interface FinishedIncident extends PlannedIncident {
  readonly startedAtMs: number;
  readonly recoveredAtMs: number;
}

/** Finds the incident during which something was noticed, at most `graceMs` after the recovery. The later of two counts. */
export const findIncidentAt = (
  incidents: readonly FinishedIncident[],
  atMs: number,
  graceMs: number,
): FinishedIncident | undefined =>
  incidents.findLast(
    ({ startedAtMs, recoveredAtMs }) => atMs >= startedAtMs && atMs <= recoveredAtMs + graceMs,
  );

export interface WriteOutage {
  readonly endedAtMs: number;
  readonly durationMs: number;
}

/** Lists the periods longer than `thresholdMs` in which no writer had a commit acknowledged. */
export function listWriteOutages(entries: readonly WriteLogEntry[], thresholdMs: number): WriteOutage[] {
  const times = entries.filter(({ outcome }) => outcome === "ok").map(({ at }) => at);
  return times
    .sort((a, b) => a - b)
    .map((endedAtMs, index) => ({ endedAtMs, durationMs: endedAtMs - (times[index - 1] ?? endedAtMs) }))
    .filter(({ durationMs }) => durationMs > thresholdMs);
}

export interface RecoveredRows {
  readonly run: string;
  readonly targetMs: number;
  readonly restoredRows: ReadonlySet<string>;
  /** The rows that the source cluster has at the end. */
  readonly finalRows: ReadonlySet<string>;
}

/**
 * A recovery must contain every row that was acknowledged before its target, no row that was sent after it,
 * and no row that the source lacks. A writer sends a row only after it has logged its previous one.
 */
export function checkRecoveredRows(
  entries: readonly WriteLogEntry[],
  { run, targetMs, restoredRows, finalRows }: RecoveredRows,
): RowFindings {
  const previousEntryMs = new Map<number, number>();
  const acknowledged: string[] = [];
  const unknown: string[] = [];
  for (const { writer, seq, at, outcome } of entries) {
    const row = formatWriterRowKey(run, writer, seq);
    if (outcome === "ok" && at < targetMs) acknowledged.push(row);
    else if ((previousEntryMs.get(writer) ?? 0) <= targetMs && finalRows.has(row)) unknown.push(row);
    previousEntryMs.set(writer, at);
  }
  return checkRows({ instance: "restored", rows: restoredRows }, { acknowledged, unknown });
}

export type UsageUnit = "MiB" | "descriptors" | "objects";

export interface UsageSample {
  /** A process, or a kind of Kubernetes object. */
  readonly subject: string;
  readonly unit: UsageUnit;
  readonly value: number;
  readonly atMs: number;
  readonly pid?: number;
}

/** The growth that is not a leak: garbage collection, a few connections, or the objects of a running Job. */
const ALLOWED_GROWTH: Readonly<Record<UsageUnit, number>> = { MiB: 10, descriptors: 4, objects: 2 };

export interface UsageTrend extends Pick<UsageSample, "subject" | "unit"> {
  readonly thirdQuarterMedian: number;
  readonly lastQuarterMedian: number;
  readonly problem?: string;
}

/** Compares the last two quarters of the run. The first half fills caches and the recovery window. */
export function listUsageTrends(samples: readonly UsageSample[], fromMs: number, toMs: number): UsageTrend[] {
  const getQuarter = ({ atMs }: UsageSample): number => Math.floor((4 * (atMs - fromMs)) / (toMs - fromMs));
  const late = samples.filter((sample) => getQuarter(sample) >= 2);
  const series = new Map(late.map(({ subject, unit }) => [`${subject} ${unit}`, { subject, unit }]));
  return [...series.values()].map(({ subject, unit }) => {
    const own = late.filter((sample) => sample.subject === subject && sample.unit === unit);
    const [thirdQuarterMedian = NaN, lastQuarterMedian = NaN] = [2, 3].map(
      (quarter) =>
        computePercentiles(own.filter((one) => getQuarter(one) === quarter).map(({ value }) => value))?.p50,
    );
    const trend = { subject, unit, thirdQuarterMedian, lastQuarterMedian };
    if (new Set(own.map(({ pid }) => pid)).size > 1 || Number.isNaN(thirdQuarterMedian + lastQuarterMedian))
      return { ...trend, problem: `${subject} restarted, so its ${unit} cannot be compared` };
    if (lastQuarterMedian - thirdQuarterMedian <= ALLOWED_GROWTH[unit]) return trend;
    return {
      ...trend,
      problem: `${subject} grew from ${thirdQuarterMedian} to ${lastQuarterMedian} ${unit}`,
    };
  });
}
