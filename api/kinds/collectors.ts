/**
 * The collectors of mysqld_exporter 0.19, and those that Porpoise enables. Admission and the controller share
 * this list. Pure.
 */

const ITS_OWN = ["global_status", "global_variables", "slave_status"];

/** Additional collectors that common dashboards need. Each runs one cheap query. */
const OURS = [
  "info_schema.processlist",
  "info_schema.innodb_metrics",
  "binlog_size",
  "perf_schema.replication_group_members",
  "perf_schema.replication_group_member_stats",
];

/** These return the same values on every member, so only one member is queried. */
const OF_CLUSTER = ["info_schema.tables", "info_schema.innodb_tablespaces", "auto_increment.columns"];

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

export const COLLECTORS: readonly string[] = [...ITS_OWN, ...OURS, ...OF_CLUSTER, ...OTHERS].sort();

export interface ChosenCollectors {
  /** Collectors that run on every member. */
  readonly each: readonly string[];
  /** Collectors that run on one member. */
  readonly once: readonly string[];
}

/**
 * @param requested additional collectors from the spec
 * @param args extra exporter arguments, which can also enable or disable collectors
 */
export function chosenCollectors(
  asked: readonly string[] = [],
  args: readonly string[] = [],
): ChosenCollectors {
  const named = (form: RegExp): readonly string[] => args.flatMap((one) => form.exec(one)?.[1] ?? []);
  const off = named(/^--no-collect\.([\w.]+)$/);
  const on = named(/^--collect\.([\w.]+)$/).filter((one) => COLLECTORS.includes(one));
  const all = [...new Set([...ITS_OWN, ...OURS, ...asked, ...on])].filter((one) => !off.includes(one));
  return {
    each: all.filter((one) => !OF_CLUSTER.includes(one)),
    once: all.filter((one) => OF_CLUSTER.includes(one)),
  };
}
