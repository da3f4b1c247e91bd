/** Exports the results of restore tests. They come from the schedules' statuses, so they survive a restart. */
import { Gauge, type Registry } from "prom-client";
import { findAccessDenial, formatQualifiedName } from "../../../api/kinds/access";
import { parseCronSchedule, validateCronSchedule } from "../../../api/kinds/cronSchedule";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { getClusterNamespace } from "../../../api/kinds/object";
import { getRestoreTestTimes, type RestoreTestStatus } from "../../../api/kinds/restoreTest";

interface GaugeDefinition {
  readonly name: string;
  readonly help: string;
  readonly read: (status: RestoreTestStatus, schedule: MySQLBackupSchedule) => number | undefined;
}

const GAUGES: readonly GaugeDefinition[] = [
  {
    name: "porpoise_restore_test_last_success_timestamp_seconds",
    help: "Unix time at which a restore test last succeeded, or 0 if none has",
    read: ({ lastSuccess }) => (lastSuccess ? Date.parse(lastSuccess.endTime) / 1_000 : 0),
  },
  {
    name: "porpoise_restore_test_recovery_seconds",
    help: "Recovery time that the last successful restore test measured",
    read: ({ lastSuccess }) => lastSuccess?.recoverySeconds,
  },
  {
    name: "porpoise_restore_test_failed",
    help: "1 if the most recent restore test failed",
    read: ({ lastResult }) => lastResult && Number(lastResult.reason !== "Succeeded"),
  },
  {
    name: "porpoise_restore_test_expected_since_timestamp_seconds",
    help: "Unix time since which the schedule expects a successful restore test",
    read: computeExpectedSinceSeconds,
  },
];

/** Returns the scheduled run before the latest one, if the tests were already active at that time. */
function computeExpectedSinceSeconds(
  { activeSince }: RestoreTestStatus,
  schedule: MySQLBackupSchedule,
): number | undefined {
  const times = getRestoreTestTimes(schedule);
  if (!times || activeSince === undefined || validateCronSchedule(times)) return undefined;
  const clock = parseCronSchedule(times);
  const now = new Date();
  const sinceMs = (clock.nextRun(now) && clock.lastRuns(2, now)[1]?.getTime()) ?? 0;
  return sinceMs < Date.parse(activeSince) ? undefined : sinceMs / 1_000;
}

export function registerRestoreTestMetrics(
  registers: Registry[],
  listClusters: () => readonly MySQLCluster[],
  listSchedules: () => readonly MySQLBackupSchedule[],
): void {
  for (const { name, help, read } of GAUGES)
    new Gauge({
      name,
      help,
      labelNames: ["namespace", "cluster", "schedule"],
      registers,
      collect() {
        this.reset();
        const clusters = new Map(listClusters().map((cluster) => [formatQualifiedName(cluster), cluster]));
        for (const schedule of listSchedules()) {
          const { metadata, spec, status } = schedule;
          const namespace = getClusterNamespace(schedule);
          const cluster = clusters.get(`${namespace}/${spec.cluster}`);
          // A schedule can name any cluster, but must not raise alerts for one that does not trust it.
          if (!status?.restoreTest || !cluster || findAccessDenial(schedule, "restore", cluster)) continue;
          const value = read(status.restoreTest, schedule);
          const label = namespace === metadata.namespace ? metadata.name : formatQualifiedName(schedule);
          if (value !== undefined) this.set({ namespace, cluster: spec.cluster, schedule: label }, value);
        }
      },
    });
}
