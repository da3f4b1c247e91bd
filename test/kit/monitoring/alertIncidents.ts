/** Incidents and planned changes as synthetic series, each with the exact set of alerts that it raises. */
import {
  HEALTHY_METRIC_SERIES,
  UNDO_HISTORY_METRIC,
  formatLabels,
  ordersColumn,
  primary,
  replica,
  shop,
  type Series,
} from "./alertScenarios";

export interface AlertIncident {
  /** Overrides of the healthy baseline. Most faults begin at minute 5, after ten samples. */
  readonly series: Series;
  /** Every alert that has fired by the end, without the prefix "Porpoise". Repeats are separate members. */
  readonly fires: readonly string[];
  /** Defaults to 20. */
  readonly minutes?: number;
  /** Defaults to 30. */
  readonly sampleSeconds?: number;
  /** Restricts the incident to the shared rules file or to the cluster's own PrometheusRule. */
  readonly only?: "shared" | "own";
}

const FALLS = "1x9 0x#";
const RISES = "0x9 1x#";
const ofCluster = (metric: string): string => `porpoise_${metric}{${shop}}`;
const ofMember = (metric: string, instance: number): string => `porpoise_${metric}${formatLabels(instance)}`;
const trouble = (condition: string, reason: string): Series => ({
  [`porpoise_cluster_trouble{${shop},condition="${condition}",reason="${reason}"}`]: "_x10 1x#",
});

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
  [ofMember("agent_up", instance)]: FALLS,
  [`mysql_up${formatLabels(instance, ',role="unknown"')}`]: "_x10 0x#",
});

export const TOTAL_LOSS: Series = {
  ...loseMember(0),
  ...loseMember(1),
  ...trouble("Available", "NoQuorum"),
  [ofCluster("cluster_available")]: FALLS,
};
const REPLICA_LOSS: Series = { ...loseMember(1), [ofMember("voters_alive", 0)]: "3x9 2x#" };
const CREATION: Series = {
  ...omit(/instance=/),
  [ofMember("agent_up", 0)]: "0x#",
  [`mysql_up${primary}`]: "0x#",
  [ofCluster("cluster_active")]: "0x#",
  [ofCluster("cluster_available")]: "0x#",
};
const REPLICA_CLUSTER: Series = {
  ...omit(/^mysql_/),
  [ofCluster("site_delay_seconds")]: "0x#",
  [ofMember("site_lag_seconds", 0)]: "0x#",
};
const OUTAGE = ["NobodyWrites", "WritesMissTheirGoal"];

export const ALERT_INCIDENTS: Readonly<Record<string, AlertIncident>> = {
  "every instance is lost": { series: TOTAL_LOSS, fires: [...OUTAGE, "MemberDown", "MemberDown"] },
  "every instance has been lost for one minute": { series: TOTAL_LOSS, minutes: 6, fires: ["NobodyWrites"] },
  "the only instance is lost": {
    series: { ...omit(/shop-1/), ...loseMember(0) },
    fires: [...OUTAGE, "MemberDown"],
  },
  "every instance is lost and the controller is not scraped": {
    series: { ...TOTAL_LOSS, ...omit(/^porpoise_cluster_/) },
    fires: [...OUTAGE, "MemberDown", "MemberDown"],
  },
  "a site is lost with its exporter": {
    series: disappear(/instance=|cluster_available/),
    fires: [...OUTAGE, "NoMetrics"],
  },
  "every series of a cluster disappears": {
    series: disappear(/shop/),
    only: "own",
    fires: ["NobodyWrites", "NoMetrics"],
  },
  "only the exporter is lost": { series: disappear(/instance=/), fires: ["NoMetrics"] },
  "the majority is lost": {
    series: { ...loseMember(1), ...disappear(/voters/), [ofMember("primary", 0)]: FALLS },
    fires: [...OUTAGE, "MemberDown"],
  },
  "one replica is unreachable": { series: REPLICA_LOSS, fires: ["MemberDown", "NoSpareVoter"] },
  "a replica's pod is Pending": {
    series: { ...REPLICA_LOSS, ...trouble("Stalled", "Unschedulable") },
    fires: ["ClusterStalled", "MemberDown", "NoSpareVoter"],
  },
  "a new cluster's pods are Pending": {
    series: { ...CREATION, ...trouble("Stalled", "Unschedulable") },
    fires: ["ClusterStalled"],
  },
  "a replica is in an OOM loop": {
    series: { [ofMember("agent_up", 1)]: "1x3 0x1 ".repeat(8).trim() },
    fires: ["MemberRestarting"],
  },
  "mysqld keeps crashing and restarts between scrapes": {
    series: { [ofMember("mysqld_last_exit_timestamp_seconds", 1)]: "0x9 300x3 420x3 540x3 660x#" },
    fires: ["MemberRestarting"],
  },
  "the only instance keeps crashing and is elected again each time": {
    series: {
      ...omit(/shop-1/),
      [ofMember("mysqld_last_exit_timestamp_seconds", 0)]: "0x9 300+30x#",
      [`porpoise_elections_total${formatLabels(0, ',result="won"')}`]: "1x9 2+1x#",
    },
    fires: ["MemberRestarting"],
  },
  "a read replica does not respond": {
    series: { [`mysql_up${formatLabels(2, ',role="learner"')}`]: FALLS, [ofMember("ready", 2)]: FALLS },
    fires: ["MemberDown"],
  },
  "a disk is full": { series: { [ofMember("volume_free_bytes", 1)]: "0x#" }, fires: ["VolumeNearlyFull"] },
  "a full disk keeps restarting the agent": {
    series: {
      [ofMember("volume_free_bytes", 1)]: "0x4 stale ".repeat(7).trim(),
      [ofMember("agent_up", 1)]: "1x4 0 ".repeat(7).trim(),
    },
    fires: ["VolumeNearlyFull", "MemberRestarting"],
  },
  "the archive is stuck": {
    series: { [ofCluster("archive_lag_seconds")]: "0+30x#" },
    fires: ["ArchiveBehind"],
  },
  "backups fail every ten minutes": {
    series: { [ofCluster("backup_failed")]: RISES },
    minutes: 10,
    fires: ["BackupFailed"],
  },
  "accounts fail after a restore": {
    series: { [`porpoise_accounts_failed{${shop},kind="MySQLUser"}`]: "_x10 2x#" },
    fires: ["AccountFailed"],
  },
  "a replica cluster loses its source": {
    series: { ...REPLICA_CLUSTER, [ofMember("site_stalled", 0)]: RISES },
    fires: ["ReplicaClusterStalled"],
  },
  "a site returns with transactions of its own": {
    series: { ...REPLICA_CLUSTER, [ofCluster("site_discarded")]: RISES },
    fires: ["TransactionsDiscarded"],
  },
  "connections are exhausted": {
    series: {
      [`mysql_global_status_threads_connected${primary}`]: "151x#",
      [ofMember("connections_used_up", 0)]: "1x#",
    },
    fires: ["ConnectionsNearlyUsedUp"],
  },
  "a failing applier is retried": {
    series: { [`mysql_slave_status_replica_sql_running${replica}`]: "0x5 1 ".repeat(7).trim() },
    fires: ["ReplicationStopped"],
  },
  "clients and the exporter cannot reach the primary": {
    series: { ...trouble("PrimaryReachable", "ServiceUnreachable"), [`mysql_up${primary}`]: FALLS },
    fires: ["PrimaryUnreachable", "MemberDown"],
  },
  "a page is corrupt": {
    series: { ...trouble("StorageHealthy", "Corrupt"), [ofMember("data_corrupt", 1)]: RISES },
    fires: ["DataCorrupt"],
  },
  "most commits are slow": {
    series: { [ofMember("commit_latency_seconds", 0)]: "1.5x3 0.01 ".repeat(9).trim() },
    fires: ["CommitsSlow"],
  },
  "the write probe fails": {
    series: { ...omit(/commit_latency/), [ofMember("write_probe_failing", 0)]: "1x#" },
    fires: ["CommitsSlow"],
  },
  "an AUTO_INCREMENT column is nearly used up, and some scans fail": {
    series: { [`porpoise_auto_increment_used_ratio${ordersColumn}`]: "0.9x4 stale _x2 ".repeat(5).trim() },
    fires: ["AutoIncrementNearlyUsedUp"],
  },

  "some commits are slow": {
    series: { [ofMember("commit_latency_seconds", 0)]: "0.01x3 9 ".repeat(9).trim() },
    fires: [],
  },
  "a switchover leaves a slow disk": {
    series: {
      [ofMember("commit_latency_seconds", 0)]: "1.5x9 stale",
      [ofMember("primary", 0)]: FALLS,
      [ofMember("primary", 1)]: RISES,
    },
    fires: [],
  },
  "a batch job briefly raises the running threads and the undo history": {
    series: {
      [`mysql_global_status_threads_running${primary}`]: "8x9 96x3 8x#",
      [UNDO_HISTORY_METRIC + primary]: "0+50000x20 900x#",
    },
    fires: [],
  },
  "a large server runs many statements": {
    series: {
      [`mysql_global_status_threads_running${primary}`]: "96x#",
      [`mysql_global_variables_max_connections${primary}`]: "1032x#",
    },
    fires: [],
  },
  "a cluster is created": { series: CREATION, fires: [] },
  "a cluster is created and the controller is not scraped": {
    series: { ...CREATION, ...omit(/^porpoise_cluster_/) },
    minutes: 4,
    fires: [],
  },
  "a rolling restart": {
    series: {
      [ofMember("agent_up", 1)]: "1x9 0x3 1x#",
      [ofMember("agent_up", 0)]: "1x15 0x3 1x#",
      [ofMember("primary", 0)]: "1x14 0 stale _x3 0x#",
      [ofMember("primary", 1)]: "0x9 stale _x3 0 1x#",
    },
    fires: [],
  },
  "a switchover": {
    series: { [ofMember("primary", 0)]: FALLS, [ofMember("primary", 1)]: "0x10 1x#" },
    fires: [],
  },
  "a prompt forced promotion": {
    series: {
      ...REPLICA_CLUSTER,
      [ofMember("site_stalled", 0)]: "0x9 1x5 0x#",
      [`mysql_up${primary}`]: "_x16 0 1x#",
    },
    fires: [],
  },
  "scale-in": { series: { ...disappear(/shop-1/), [ofMember("agent_up", 1)]: "1x9 0 0 stale" }, fires: [] },
  "a cluster is stopped": {
    series: {
      ...disappear(/instance=/),
      [ofCluster("cluster_active")]: FALLS,
      [ofCluster("cluster_available")]: FALLS,
      [ofCluster("backup_expected_since_timestamp_seconds")]: "_x10 300x#",
    },
    fires: [],
  },
  "a cluster has no monitoring": {
    series: { ...omit(/instance=/), [ofCluster("cluster_monitored")]: "0x#" },
    only: "shared",
    fires: [],
  },
  "a delayed read replica": {
    series: {
      [`porpoise_role${formatLabels(2, ',role="learner"')}`]: "1x#",
      [ofMember("replication_lag_seconds", 2)]: "3600x#",
      [ofMember("ready", 2)]: "1x#",
      // The exporter's account has not arrived yet.
      [`mysql_up${formatLabels(2, ',role="learner"')}`]: "0x#",
    },
    fires: [],
  },
  "a healthy replica cluster": { series: REPLICA_CLUSTER, fires: [] },
  "a delayed replica cluster": {
    series: {
      ...REPLICA_CLUSTER,
      [ofCluster("site_delay_seconds")]: "3600x#",
      [ofMember("site_lag_seconds", 0)]: "3610x#",
    },
    fires: [],
  },
  "a witness": {
    series: {
      [`porpoise_role${formatLabels(2, ',role="witness"')}`]: "1x#",
      [ofMember("agent_up", 2)]: "1x#",
      [ofMember("mysqld_up", 2)]: "0x#",
    },
    fires: [],
  },
  "ordinary lock contention": {
    series: {
      [`mysql_global_status_innodb_row_lock_current_waits${primary}`]: "2x#",
      [`porpoise_oldest_lock_wait_seconds${primary}`]: "1x#",
    },
    fires: [],
  },
  "a long archive interval": {
    series: {
      [ofCluster("archive_lag_seconds")]: "1000x#",
      [ofCluster("archive_lag_limit_seconds")]: "6000x#",
    },
    fires: [],
  },
  "a weekly backup schedule": {
    series: { [ofCluster("backup_expected_since_timestamp_seconds")]: "0x#" },
    minutes: 7 * 24 * 60,
    sampleSeconds: 7_200,
    fires: [],
  },
  "a schedule is deleted": {
    series: { [ofCluster("backup_expected_since_timestamp_seconds")]: "0 stale" },
    minutes: 7 * 24 * 60,
    sampleSeconds: 7_200,
    fires: [],
  },
  "a cluster is deleted": { series: disappear(/shop/), only: "shared", fires: [] },
};
