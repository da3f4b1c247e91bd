/**
 * The metrics that common MySQL dashboards and alerts query, by panel: those of the mysqld_exporter project,
 * Percona and the Grafana community. Users' dashboards depend on these names, so none may be removed.
 */

const status = (...names: string[]): string[] => names.map((name) => `mysql_global_status_${name}`);
const variables = (...names: string[]): string[] => names.map((name) => `mysql_global_variables_${name}`);
const replication = (...names: string[]): string[] => names.map((name) => `mysql_slave_status_${name}`);

export const EXPECTED_MEMBER_METRICS: Readonly<Record<string, readonly string[]>> = {
  "Up, uptime, version": ["mysql_up", ...status("uptime"), "mysql_version_info"],
  "Questions, by command": status("queries", "questions", "commands_total"),
  Connections: [
    ...status("threads_connected", "max_used_connections", "aborted_connects", "aborted_clients"),
    ...variables("max_connections"),
  ],
  Threads: [
    ...status("threads_running", "threads_cached", "threads_created"),
    ...variables("thread_cache_size"),
  ],
  "Buffer pool": [
    ...variables("innodb_buffer_pool_size"),
    ...status("buffer_pool_pages", "innodb_page_size"),
    ...status("innodb_buffer_pool_read_requests", "innodb_buffer_pool_reads"),
  ],
  InnoDB: status(
    ...["innodb_data_reads", "innodb_data_writes", "innodb_data_fsyncs", "innodb_log_waits"],
    ...["innodb_row_lock_waits", "innodb_row_lock_time"],
  ),
  "Undo history": ["mysql_info_schema_innodb_metrics_transaction_trx_rseg_history_len"],
  "Temporary tables, sorts, joins": status(
    ...["created_tmp_tables", "created_tmp_disk_tables", "created_tmp_files"],
    ...["sort_rows", "sort_merge_passes", "sort_range", "sort_scan"],
    ...["select_full_join", "select_full_range_join", "select_range", "select_range_check", "select_scan"],
  ),
  "Slow queries, locks": status("slow_queries", "table_locks_immediate", "table_locks_waited"),
  Handlers: status("handlers_total"),
  Network: status("bytes_received", "bytes_sent"),
  "Files, tables": [
    ...status("open_files", "opened_files", "innodb_num_open_files", "open_tables", "opened_tables"),
    ...status("table_open_cache_hits", "table_open_cache_misses", "table_open_cache_overflows"),
    ...status("open_table_definitions", "opened_table_definitions"),
    ...variables("open_files_limit", "table_open_cache", "table_definition_cache"),
  ],
  "Sessions by state": ["mysql_info_schema_processlist_threads", "mysql_info_schema_threads"],
  "Binary logs": [...variables("read_only"), "mysql_binlog_size_bytes", "mysql_binlog_files"],
};

/** Includes both the MySQL 8.0 names and the names used since 8.4. */
export const EXPECTED_REPLICA_METRICS: readonly string[] = [
  ...replication("slave_io_running", "slave_sql_running", "seconds_behind_master"),
  ...replication("replica_io_running", "replica_sql_running", "seconds_behind_source"),
  ...replication("last_errno", "relay_log_space", "sql_delay"),
];
