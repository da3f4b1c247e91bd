/** Incidents and planned changes as synthetic series, each with the exact set of alerts that it raises. */
import {
  HEALTHY_METRIC_SERIES,
  UNDO_HISTORY_METRIC,
  formatLabels,
  ordersColumn,
  primary,
  replica,
  shop,
  shrinkGroupTo,
  type Series,
} from "./alertScenarios";

export interface AlertIncident {
  /** Overrides of the healthy baseline. Most faults begin at minute 5, after ten samples. */
  readonly series: Series;
  /** Every alert that has fired by the end, without the prefix "Porpoise". Repeats are separate members. */
  readonly expectedAlerts: readonly string[];
  /** Defaults to 20. */
  readonly durationMinutes?: number;
  /** Defaults to 30. */
  readonly sampleSeconds?: number;
  /** Restricts the incident to the shared rules file or to the cluster's own PrometheusRule. */
  readonly ruleSource?: "shared" | "perCluster";
}

const FALLS = "1x9 0x#";
const RISES = "0x9 1x#";
const clusterMetric = (metric: string): string => `porpoise_${metric}{${shop}}`;
const memberMetric = (metric: string, instance: number): string =>
  `porpoise_${metric}${formatLabels(instance)}`;
const buildConditionSeries = (condition: string, reason: string): Series => ({
  [`porpoise_cluster_trouble{${shop},condition="${condition}",reason="${reason}"}`]: "_x10 1x#",
});
/** Each instance wins its elections at minute 30, after the counters have been scraped for a while. */
const countElectionsWon = (...counts: number[]): Series =>
  Object.fromEntries(
    counts.map((count, instance) => [
      `porpoise_elections_total${formatLabels(instance, ',result="won"')}`,
      `1x59 ${1 + count}x#`,
    ]),
  );

const changeBaseline = (pattern: RegExp, change: (values: string) => string): Series =>
  Object.fromEntries(
    Object.entries(HEALTHY_METRIC_SERIES)
      .filter(([name]) => pattern.test(name))
      .map(([name, values]) => [name, change(values)]),
  );
const disappear = (pattern: RegExp): Series =>
  changeBaseline(pattern, (values) => values.replace("#", "9 stale"));
const omit = (pattern: RegExp): Series => changeBaseline(pattern, () => "");
const loseMember = (instance: number): Series => ({
  ...disappear(new RegExp(`shop-${instance}`)),
  [memberMetric("agent_up", instance)]: FALLS,
  [`mysql_up${formatLabels(instance, ',role="unknown"')}`]: "_x10 0x#",
});

export const TOTAL_LOSS: Series = {
  ...loseMember(0),
  ...loseMember(1),
  ...buildConditionSeries("Available", "NoQuorum"),
  [clusterMetric("cluster_available")]: FALLS,
};
const REPLICA_LOSS: Series = { ...loseMember(1), [memberMetric("voters_alive", 0)]: "3x9 2x#" };
const CREATION: Series = {
  ...omit(/instance=/),
  [memberMetric("agent_up", 0)]: "0x#",
  [`mysql_up${primary}`]: "0x#",
  [clusterMetric("cluster_active")]: "0x#",
  [clusterMetric("cluster_available")]: "0x#",
};
const REPLICA_CLUSTER: Series = {
  ...omit(/^mysql_/),
  [clusterMetric("site_delay_seconds")]: "0x#",
  [memberMetric("site_lag_seconds", 0)]: "0x#",
};
const OUTAGE = ["NobodyWrites", "WritesMissTheirGoal"];

export const ALERT_INCIDENTS: Readonly<Record<string, AlertIncident>> = {
  "every instance is lost": { series: TOTAL_LOSS, expectedAlerts: [...OUTAGE, "MemberDown", "MemberDown"] },
  "a group has expelled one member": { series: shrinkGroupTo(2), expectedAlerts: ["NoSpareVoter"] },
  "a group has one member left": { series: shrinkGroupTo(1), expectedAlerts: ["NoSpareVoter", "SingleCopy"] },
  "a group is scaled in to one instance": {
    series: { ...shrinkGroupTo(1), ...disappear(/shop-1/), [memberMetric("agent_up", 2)]: "1x9 stale" },
    expectedAlerts: [],
  },
  "every instance has been lost for one minute": {
    series: TOTAL_LOSS,
    durationMinutes: 6,
    expectedAlerts: ["NobodyWrites"],
  },
  "the only instance is lost": {
    series: { ...omit(/shop-1/), ...loseMember(0) },
    expectedAlerts: [...OUTAGE, "MemberDown"],
  },
  "every instance is lost and the controller is not scraped": {
    series: { ...TOTAL_LOSS, ...omit(/^porpoise_cluster_/) },
    expectedAlerts: [...OUTAGE, "MemberDown", "MemberDown"],
  },
  "a site is lost with its exporter": {
    series: disappear(/instance=|cluster_available/),
    expectedAlerts: [...OUTAGE, "NoMetrics"],
  },
  "every series of a cluster disappears": {
    series: disappear(/shop/),
    ruleSource: "perCluster",
    expectedAlerts: ["NobodyWrites", "NoMetrics"],
  },
  "only the exporter is lost": { series: disappear(/instance=/), expectedAlerts: ["NoMetrics"] },
  "the majority is lost": {
    series: { ...loseMember(1), ...disappear(/voters/), [memberMetric("primary", 0)]: FALLS },
    expectedAlerts: [...OUTAGE, "MemberDown"],
  },
  "one replica is unreachable": { series: REPLICA_LOSS, expectedAlerts: ["MemberDown", "NoSpareVoter"] },
  "a replica's pod is Pending": {
    series: { ...REPLICA_LOSS, ...buildConditionSeries("Stalled", "Unschedulable") },
    expectedAlerts: ["ClusterStalled", "MemberDown", "NoSpareVoter"],
  },
  "a new cluster's pods are Pending": {
    series: { ...CREATION, ...buildConditionSeries("Stalled", "Unschedulable") },
    expectedAlerts: ["ClusterStalled"],
  },
  "a replica is in an OOM loop": {
    series: { [memberMetric("agent_up", 1)]: "1x3 0x1 ".repeat(8).trim() },
    expectedAlerts: ["MemberRestarting"],
  },
  "mysqld keeps crashing and restarts between scrapes": {
    series: { [memberMetric("mysqld_last_exit_timestamp_seconds", 1)]: "0x9 300x3 420x3 540x3 660x#" },
    expectedAlerts: ["MemberRestarting"],
  },
  "the only instance keeps crashing and is elected again each time": {
    series: {
      ...omit(/shop-1/),
      [memberMetric("mysqld_last_exit_timestamp_seconds", 0)]: "0x9 300+30x#",
      [`porpoise_elections_total${formatLabels(0, ',result="won"')}`]: "1x9 2+1x#",
    },
    expectedAlerts: ["MemberRestarting"],
  },
  "the primary changes five times in an hour": {
    series: countElectionsWon(3, 2),
    expectedAlerts: ["ManyFailovers"],
    durationMinutes: 70,
  },
  "a read replica does not respond": {
    series: { [`mysql_up${formatLabels(2, ',role="learner"')}`]: FALLS, [memberMetric("ready", 2)]: FALLS },
    expectedAlerts: ["MemberDown"],
  },
  "a disk is full": {
    series: { [memberMetric("volume_free_bytes", 1)]: "0x#" },
    expectedAlerts: ["VolumeNearlyFull"],
  },
  "a full disk keeps restarting the agent": {
    series: {
      [memberMetric("volume_free_bytes", 1)]: "0x4 stale ".repeat(7).trim(),
      [memberMetric("agent_up", 1)]: "1x4 0 ".repeat(7).trim(),
    },
    expectedAlerts: ["VolumeNearlyFull", "MemberRestarting"],
  },
  "the archive is stuck": {
    series: { [clusterMetric("archive_lag_seconds")]: "0+30x#" },
    expectedAlerts: ["ArchiveBehind"],
  },
  "backups fail every ten minutes": {
    series: { [clusterMetric("backup_failed")]: RISES },
    durationMinutes: 10,
    expectedAlerts: ["BackupFailed"],
  },
  "accounts fail after a restore": {
    series: { [`porpoise_accounts_failed{${shop},kind="MySQLUser"}`]: "_x10 2x#" },
    expectedAlerts: ["AccountFailed"],
  },
  "a replica cluster loses its source": {
    series: { ...REPLICA_CLUSTER, [memberMetric("site_stalled", 0)]: RISES },
    expectedAlerts: ["ReplicaClusterStalled"],
  },
  "a site returns with transactions of its own": {
    series: { ...REPLICA_CLUSTER, [clusterMetric("site_discarded")]: RISES },
    expectedAlerts: ["TransactionsDiscarded"],
  },
  "connections are exhausted": {
    series: {
      [`mysql_global_status_threads_connected${primary}`]: "151x#",
      [memberMetric("connections_used_up", 0)]: "1x#",
    },
    expectedAlerts: ["ConnectionsNearlyUsedUp"],
  },
  "a failing applier is retried": {
    series: { [`mysql_slave_status_replica_sql_running${replica}`]: "0x5 1 ".repeat(7).trim() },
    expectedAlerts: ["ReplicationStopped"],
  },
  "clients and the exporter cannot reach the primary": {
    series: {
      ...buildConditionSeries("PrimaryReachable", "ServiceUnreachable"),
      [`mysql_up${primary}`]: FALLS,
    },
    expectedAlerts: ["PrimaryUnreachable", "MemberDown"],
  },
  "a page is corrupt": {
    series: {
      ...buildConditionSeries("StorageHealthy", "Corrupt"),
      [memberMetric("data_corrupt", 1)]: RISES,
    },
    expectedAlerts: ["DataCorrupt"],
  },
  "most commits are slow": {
    series: { [memberMetric("commit_latency_seconds", 0)]: "1.5x3 0.01 ".repeat(9).trim() },
    expectedAlerts: ["CommitsSlow"],
  },
  "the write probe fails": {
    series: { ...omit(/commit_latency/), [memberMetric("write_probe_failing", 0)]: "1x#" },
    expectedAlerts: ["CommitsSlow"],
  },
  "an AUTO_INCREMENT column is nearly used up, and some scans fail": {
    series: { [`porpoise_auto_increment_used_ratio${ordersColumn}`]: "0.9x4 stale _x2 ".repeat(5).trim() },
    expectedAlerts: ["AutoIncrementNearlyUsedUp"],
  },

  "some commits are slow": {
    series: { [memberMetric("commit_latency_seconds", 0)]: "0.01x3 9 ".repeat(9).trim() },
    expectedAlerts: [],
  },
  "a switchover leaves a slow disk": {
    series: {
      [memberMetric("commit_latency_seconds", 0)]: "1.5x9 stale",
      [memberMetric("primary", 0)]: FALLS,
      [memberMetric("primary", 1)]: RISES,
    },
    expectedAlerts: [],
  },
  "a batch job briefly raises the running threads and the undo history": {
    series: {
      [`mysql_global_status_threads_running${primary}`]: "8x9 96x3 8x#",
      [UNDO_HISTORY_METRIC + primary]: "0+50000x20 900x#",
    },
    expectedAlerts: [],
  },
  "a large server runs many statements": {
    series: {
      [`mysql_global_status_threads_running${primary}`]: "96x#",
      [`mysql_global_variables_max_connections${primary}`]: "1032x#",
    },
    expectedAlerts: [],
  },
  "a cluster is created": { series: CREATION, expectedAlerts: [] },
  "a cluster is created and the controller is not scraped": {
    series: { ...CREATION, ...omit(/^porpoise_cluster_/) },
    durationMinutes: 4,
    expectedAlerts: [],
  },
  "a rolling restart": {
    series: {
      [memberMetric("agent_up", 1)]: "1x9 0x3 1x#",
      [memberMetric("agent_up", 0)]: "1x15 0x3 1x#",
      [memberMetric("primary", 0)]: "1x14 0 stale _x3 0x#",
      [memberMetric("primary", 1)]: "0x9 stale _x3 0 1x#",
    },
    expectedAlerts: [],
  },
  "a switchover": {
    series: { [memberMetric("primary", 0)]: FALLS, [memberMetric("primary", 1)]: "0x10 1x#" },
    expectedAlerts: [],
  },
  "four switchovers in an hour": { series: countElectionsWon(2, 2), expectedAlerts: [], durationMinutes: 70 },
  "a prompt forced promotion": {
    series: {
      ...REPLICA_CLUSTER,
      [memberMetric("site_stalled", 0)]: "0x9 1x5 0x#",
      [`mysql_up${primary}`]: "_x16 0 1x#",
    },
    expectedAlerts: [],
  },
  "scale-in": {
    series: { ...disappear(/shop-1/), [memberMetric("agent_up", 1)]: "1x9 0 0 stale" },
    expectedAlerts: [],
  },
  "a cluster is stopped": {
    series: {
      ...disappear(/instance=/),
      [clusterMetric("cluster_active")]: FALLS,
      [clusterMetric("cluster_available")]: FALLS,
      [clusterMetric("backup_expected_since_timestamp_seconds")]: "_x10 300x#",
    },
    expectedAlerts: [],
  },
  "a cluster has no monitoring": {
    series: { ...omit(/instance=/), [clusterMetric("cluster_monitored")]: "0x#" },
    ruleSource: "shared",
    expectedAlerts: [],
  },
  "a delayed read replica": {
    series: {
      [`porpoise_role${formatLabels(2, ',role="learner"')}`]: "1x#",
      [memberMetric("replication_lag_seconds", 2)]: "3600x#",
      [memberMetric("ready", 2)]: "1x#",
      // The exporter's account has not arrived yet.
      [`mysql_up${formatLabels(2, ',role="learner"')}`]: "0x#",
    },
    expectedAlerts: [],
  },
  "a healthy replica cluster": { series: REPLICA_CLUSTER, expectedAlerts: [] },
  "a delayed replica cluster": {
    series: {
      ...REPLICA_CLUSTER,
      [clusterMetric("site_delay_seconds")]: "3600x#",
      [memberMetric("site_lag_seconds", 0)]: "3610x#",
    },
    expectedAlerts: [],
  },
  "a witness": {
    series: {
      [`porpoise_role${formatLabels(2, ',role="witness"')}`]: "1x#",
      [memberMetric("agent_up", 2)]: "1x#",
      [memberMetric("mysqld_up", 2)]: "0x#",
    },
    expectedAlerts: [],
  },
  "ordinary lock contention": {
    series: {
      [`mysql_global_status_innodb_row_lock_current_waits${primary}`]: "2x#",
      [`porpoise_oldest_lock_wait_seconds${primary}`]: "1x#",
    },
    expectedAlerts: [],
  },
  "a long archive interval": {
    series: {
      [clusterMetric("archive_lag_seconds")]: "1000x#",
      [clusterMetric("archive_lag_limit_seconds")]: "6000x#",
    },
    expectedAlerts: [],
  },
  "a weekly backup schedule": {
    series: { [clusterMetric("backup_expected_since_timestamp_seconds")]: "0x#" },
    durationMinutes: 7 * 24 * 60,
    sampleSeconds: 7_200,
    expectedAlerts: [],
  },
  "a schedule is deleted": {
    series: { [clusterMetric("backup_expected_since_timestamp_seconds")]: "0 stale" },
    durationMinutes: 7 * 24 * 60,
    sampleSeconds: 7_200,
    expectedAlerts: [],
  },
  "a cluster is deleted": { series: disappear(/shop/), ruleSource: "shared", expectedAlerts: [] },
};
