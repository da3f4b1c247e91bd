/** Exports what is expected of each cluster, so that alerts follow its settings and notice missing series. */
import { Gauge, type Registry } from "prom-client";
import { parseDurationMs } from "../../../api/kinds/duration";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isStopRequested } from "../cluster/cluster";
import type { BackupHistorySummary } from "../reconciler/observedBackups";
import { registerRestoreTestMetrics } from "./restoreTestMetrics";
import { findClusterCondition } from "../reconciler/statusFacts";

export interface ClusterMetricSources {
  readonly cachedClusters?: () => readonly MySQLCluster[];
  /** Returns undefined until the backups have been loaded. */
  readonly backupHistory?: (cluster: MySQLCluster) => BackupHistorySummary | undefined;
  readonly schedules?: () => readonly MySQLBackupSchedule[];
  /** Returns the failed MySQLUsers and MySQLDatabases of a cluster, given as "namespace/name". */
  readonly failedAccounts?: (clusterKey: string) => readonly { readonly kind: string }[];
}

/** A cluster whose deletion is blocked keeps serving. */
function isActive(cluster: MySQLCluster): boolean {
  const { metadata, status } = cluster;
  const isGoingAway =
    metadata.deletionTimestamp !== undefined && findClusterCondition(status, "Stalled")?.status !== "True";
  return (status?.term ?? 0) >= 1 && !isStopRequested(cluster) && !isGoingAway;
}

/** A cluster that is read-only on purpose counts as available. */
function isAvailable({ status }: MySQLCluster): boolean | undefined {
  const available = findClusterCondition(status, "Available");
  if (available === undefined || available.status === "Unknown") return undefined;
  return available.status === "True" || available.reason === "ReadOnly";
}

function getSiteDelaySeconds({ spec }: MySQLCluster): number | undefined {
  try {
    return spec.replicaOf && parseDurationMs(spec.replicaOf.delay ?? 0) / 1_000;
  } catch {
    // One invalid cluster must not fail the whole scrape. Its status reports the problem.
    return undefined;
  }
}

export function registerClusterMetrics(
  registers: Registry[],
  { cachedClusters = () => [], backupHistory, schedules = () => [], failedAccounts }: ClusterMetricSources,
): void {
  registerRestoreTestMetrics(registers, cachedClusters, schedules);
  const gauge = (
    name: string,
    help: string,
    read: (cluster: MySQLCluster) => number | boolean | undefined,
  ): void => {
    new Gauge({
      name,
      help,
      labelNames: ["namespace", "cluster"],
      registers,
      collect() {
        this.reset();
        for (const cluster of cachedClusters()) {
          const value = read(cluster);
          const { namespace, name } = cluster.metadata;
          if (value !== undefined) this.set({ namespace, cluster: name }, Number(value));
        }
      },
    });
  };
  gauge(
    "porpoise_cluster_active",
    "1 if the cluster has had a primary and is neither stopped nor being deleted",
    isActive,
  );
  gauge(
    "porpoise_cluster_available",
    "1 if the cluster accepts writes or is read-only on purpose",
    isAvailable,
  );
  gauge(
    "porpoise_cluster_monitored",
    "1 if spec.monitoring is enabled",
    ({ spec }) => spec.monitoring !== undefined && spec.monitoring.enabled !== false,
  );
  gauge("porpoise_site_delay_seconds", "Configured delay of a replica cluster", getSiteDelaySeconds);
  gauge(
    "porpoise_site_discarded",
    "1 if the cluster discarded transactions to rejoin after a forced promotion",
    ({ status }) => status?.replicaOf?.givenUp !== undefined,
  );
  gauge("porpoise_backup_failed", "1 if the most recent backup to one of the stores failed", (cluster) => {
    const history = backupHistory?.(cluster);
    return history && history.lastFailed !== undefined;
  });
  gauge(
    "porpoise_last_full_backup_timestamp_seconds",
    "Unix time at which the last successful backup that is not differential finished",
    (cluster) => {
      const full = backupHistory?.(cluster)?.lastFull;
      return full && Math.floor(full.endedMs / 1_000);
    },
  );
  gauge(
    "porpoise_last_full_backup_size_bytes",
    "Stored size of the last successful backup that is not differential",
    (cluster) => backupHistory?.(cluster)?.lastFull?.sizeBytes,
  );
  gauge(
    "porpoise_last_good_backup_size_bytes",
    "Stored size of the last successful backup, without its base",
    (cluster) => backupHistory?.(cluster)?.lastSuccessful?.sizeBytes,
  );
  gauge(
    "porpoise_backups_missing_base",
    "Backups that were lost with the data of a full backup",
    (cluster) => {
      const history = backupHistory?.(cluster);
      return history && (history.missingBaseCount ?? 0);
    },
  );
  gauge(
    "porpoise_backup_expected_since_timestamp_seconds",
    "Unix time since which the schedules expect a successful backup",
    (cluster) => {
      const sinceMs = backupHistory?.(cluster)?.expectedSinceMs;
      return sinceMs === undefined ? undefined : sinceMs / 1_000;
    },
  );
  new Gauge({
    name: "porpoise_mysqld_last_exit_timestamp_seconds",
    help: "Unix time at which a member's mysqld last exited unexpectedly, or 0 if it never has",
    labelNames: ["namespace", "cluster", "instance"],
    registers,
    collect() {
      this.reset();
      for (const { metadata, status } of cachedClusters())
        for (const { name, lastEnd } of status?.members ?? [])
          this.set(
            { namespace: metadata.namespace, cluster: metadata.name, instance: name },
            lastEnd?.at === undefined ? 0 : Date.parse(lastEnd.at) / 1_000,
          );
    },
  });
  new Gauge({
    name: "porpoise_accounts_failed",
    help: "Number of the cluster's MySQLUsers and MySQLDatabases in phase Failed",
    labelNames: ["namespace", "cluster", "kind"],
    registers,
    collect() {
      this.reset();
      for (const { namespace, name } of cachedClusters().map(({ metadata }) => metadata))
        for (const { kind } of failedAccounts?.(`${namespace}/${name}`) ?? [])
          this.inc({ namespace, cluster: name, kind });
    },
  });
}
