/** Turns an endurance run's observations into its figures and its list of problems. Pure. */
import type { WriteLogEntry } from "../kit/clients/outage";
import { summariseMeasurements, type BenchmarkResultRow } from "../kit/command/result";
import type { AlertNotification } from "../kit/monitoring/alertmanager";
import { STARVED_MS } from "../kit/cluster/cpuWaits";
import { LOAD_TASKS, type LoadTaskResult } from "./applicationLoad";
import type { EnduranceObserver, ObservedElection } from "./observer";
import { findIncidentAt, listWriteOutages, type FinishedIncident } from "./verdict";

export interface EnduranceRecord {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly incidents: readonly FinishedIncident[];
  readonly observer: EnduranceObserver;
  readonly notifications: readonly AlertNotification[];
  readonly loadResults: readonly LoadTaskResult[];
  readonly writes: readonly WriteLogEntry[];
}

/** The writers together commit about every 25 ms. A longer pause than this counts as downtime. */
const OUTAGE_THRESHOLD_MS = 500;
/** The time to poll the term, or for a client to time out. */
const NOTICE_MS = 10_000;
/** The time to scrape, evaluate and deliver an alert. */
const ALERT_DELAY_MS = 30_000;

const formatTime = (ms: number): string => new Date(ms).toISOString();

/** An incident explains an election only if it affected the primary. */
export const listElectionsWithoutIncident = ({ observer, incidents }: EnduranceRecord): ObservedElection[] =>
  observer.elections.filter(
    ({ atMs }) => findIncidentAt(incidents, atMs, NOTICE_MS)?.targetRole !== "primary",
  );

export function listUnexplainedEvents(record: EnduranceRecord): string[] {
  const { incidents, notifications, loadResults } = record;
  const elections = listElectionsWithoutIncident(record);
  const overlapsIncident = ({ startedAtMs, endedAtMs }: LoadTaskResult): boolean =>
    incidents.some((one) => one.startedAtMs <= endedAtMs && one.recoveredAtMs >= startedAtMs) ||
    elections.some(({ atMs }) => atMs >= startedAtMs && atMs <= endedAtMs + NOTICE_MS);
  return [
    ...elections
      .filter(({ cpuWaitMs }) => cpuWaitMs <= STARVED_MS)
      .map(({ term, atMs }) => `the election of term ${term} at ${formatTime(atMs)} has no cause`),
    ...notifications
      .filter(({ status, labels }) => status === "firing" && labels["severity"] === "critical")
      .filter(({ atMs }) => !findIncidentAt(incidents, atMs, ALERT_DELAY_MS))
      .map(({ labels, atMs }) => `the page ${labels["alertname"]} at ${formatTime(atMs)} has no cause`),
    ...loadResults
      .filter((result) => result.error !== undefined && !overlapsIncident(result))
      .map(({ task, endedAtMs, error }) => `the ${task} failed at ${formatTime(endedAtMs)}: ${error}`),
    ...LOAD_TASKS.filter(
      (task) => !loadResults.some((one) => one.task === task && one.error === undefined),
    ).map((task) => `no ${task} succeeded`),
  ];
}

/** Checks that the schedule did its work at least `minCount` times, despite the incidents. */
export function listScheduleProblems({ observer }: EnduranceRecord, minCount: number): string[] {
  const backups = [...observer.backupPhases];
  const tests = [...observer.restoreTests];
  const counts = {
    "successful backups": backups.filter(([, phase]) => phase === "Succeeded").length,
    "successful restore tests": tests.filter(([, { reason }]) => reason === "Succeeded").length,
  };
  return [
    ...backups.filter(([, phase]) => phase === "Failed").map(([name]) => `the backup ${name} failed`),
    ...tests
      .filter(([, { reason }]) => reason !== "Succeeded")
      .map(([time, { message }]) => `the restore test that ended at ${time} failed: ${message}`),
    ...Object.entries(counts)
      .filter(([, count]) => count < minCount)
      .map(([name, count]) => `there were only ${count} ${name}`),
  ];
}

/** Summarises what the checked writers saw. */
export function buildAvailabilityRows(record: EnduranceRecord): BenchmarkResultRow[] {
  const { startedAtMs, endedAtMs, incidents, writes } = record;
  const outages = listWriteOutages(writes, OUTAGE_THRESHOLD_MS);
  const sumSeconds = (during?: FinishedIncident): number =>
    outages
      .filter((outage) => findIncidentAt(incidents, outage.endedAtMs, NOTICE_MS) === during)
      .reduce((sum, { durationMs }) => sum + durationMs / 1_000, 0);
  const downtimeSeconds = [...incidents, undefined].reduce((sum, one) => sum + sumSeconds(one), 0);
  const describe = ({ kind, targetRole }: FinishedIncident) => (targetRole ? `${kind}, ${targetRole}` : kind);
  return [
    ...summariseMeasurements("availability", "%", [
      100 - (100_000 * downtimeSeconds) / (endedAtMs - startedAtMs),
    ]),
    ...summariseMeasurements("downtime between incidents", "s", [sumSeconds()]),
    ...[...new Set(incidents.map(describe))]
      .sort()
      .flatMap((name) =>
        summariseMeasurements(
          `downtime: ${name}`,
          "s",
          incidents.filter((one) => describe(one) === name).map(sumSeconds),
        ),
      ),
  ];
}
