/**
 * The collectors of mysqld_exporter 0.19, and those that Porpoise enables. Admission and the controller share
 * this list. Pure.
 */

const EXPORTER_DEFAULTS = ["global_status", "global_variables", "slave_status"];

/** Additional collectors that common dashboards need. Each runs one cheap query. */
const PORPOISE_DEFAULTS = [
  "info_schema.processlist",
  "info_schema.innodb_metrics",
  "binlog_size",
  "perf_schema.replication_group_members",
  "perf_schema.replication_group_member_stats",
];

/** These return the same values on every member, so only one member is queried. */
const CLUSTER_WIDE = ["info_schema.tables", "info_schema.innodb_tablespaces", "auto_increment.columns"];

const OTHERS = [
  ...["engine_innodb_status", "engine_tokudb_status", "heartbeat", "mysql.user", "slave_hosts"],
  ...["info_schema.clientstats", "info_schema.innodb_cmp", "info_schema.innodb_cmpmem"],
  ...["info_schema.query_response_time", "info_schema.replica_host", "info_schema.rocksdb_perf_context"],
  ...["info_schema.schemastats", "info_schema.tablestats", "info_schema.userstats"],
  ...["perf_schema.eventsstatements", "perf_schema.eventsstatementssum", "perf_schema.eventswaits"],
  ...["perf_schema.file_events", "perf_schema.file_instances", "perf_schema.indexiowaits"],
  ...["perf_schema.memory_events", "perf_schema.replication_applier_status_by_worker"],
  ...["perf_schema.tableiowaits", "perf_schema.tablelocks", "sys.user_summary"],
];

export const EXPORTER_COLLECTORS: readonly string[] = [
  ...EXPORTER_DEFAULTS,
  ...PORPOISE_DEFAULTS,
  ...CLUSTER_WIDE,
  ...OTHERS,
].sort();

export interface EnabledCollectors {
  /** Collectors that run on every member. */
  readonly each: readonly string[];
  /** Collectors that run on one member. */
  readonly once: readonly string[];
}

/**
 * @param requested additional collectors from the spec
 * @param args extra exporter arguments, which can also enable or disable collectors
 */
export function selectExporterCollectors(
  requested: readonly string[] = [],
  args: readonly string[] = [],
): EnabledCollectors {
  const matchArgs = (form: RegExp): readonly string[] => args.flatMap((one) => form.exec(one)?.[1] ?? []);
  const off = matchArgs(/^--no-collect\.([\w.]+)$/);
  const on = matchArgs(/^--collect\.([\w.]+)$/).filter((one) => EXPORTER_COLLECTORS.includes(one));
  const all = [...new Set([...EXPORTER_DEFAULTS, ...PORPOISE_DEFAULTS, ...requested, ...on])].filter(
    (one) => !off.includes(one),
  );
  return {
    each: all.filter((one) => !CLUSTER_WIDE.includes(one)),
    once: all.filter((one) => CLUSTER_WIDE.includes(one)),
  };
}
