import { expect, test } from "vitest";
import {
  DATA_OPTION_DEFAULTS,
  describeOptionDifferences,
  isDataOption,
  parseDataOptions,
  selectDataOptions,
  type DataOptions,
} from "./dataOptions";
import { listMysqlOptionNames } from "./options";

/** Why each other option is not a data option. An asterisk stands for any text. */
const OTHER_OPTIONS = {
  "only changes speed, memory use or a query's plan": `
    *_buffer_size *_cache *_cache_size *_alloc_block_size *_prealloc_size *_max_mem_size
    *connection_memory_* big_tables container_aware eq_range_index_dive_limit
    information_schema_stats_expiry internal_tmp_mem_storage_engine *large_pages low_priority_updates
    max_heap_table_size max_length_for_sort_data max_seeks_for_key max_write_lock_count memlock
    open_files_limit optimizer_* select_into_* server_memory table_open_cache_* temptable_* thread_*
    tmp_table_size innodb_adaptive_* innodb_buffer_pool_* innodb_change_buffer* innodb_*concurrency*
    innodb_*_threads innodb_dedicated_server innodb_ft_num_word_optimize innodb_ft_sort_pll_degree
    innodb_io_* innodb_lru_scan_depth innodb_max_dirty_* innodb_numa_interleave innodb_old_blocks_*
    innodb_open_files innodb_page_cleaners innodb_*purge_* innodb_*read_ahead* innodb_replication_delay
    innodb_spin_* innodb_stats_* innodb_sync_* innodb_thread_sleep_delay innodb_use_*`,
  "changes how pages are stored, but not their rows": `
    flush flush_time innodb_autoextend_increment innodb_checksum_algorithm innodb_compression_*
    innodb_doublewrite* innodb_extend_and_initialize innodb_fast_shutdown innodb_fill_factor innodb_*flush*
    innodb_fsync_threshold innodb_log_* innodb_redo_* innodb_rollback_segments innodb_segment_reserve_factor
    innodb_*undo_*`,
  "follows spec.encryption": `
    default_table_encryption keyring_* table_encryption_privilege_check`,
  "can only reject or delay a statement, and a Job sets its own limits": `
    *_timeout *read_only innodb_deadlock_detect innodb_ft_result_cache_limit
    innodb_online_alter_log_max_size innodb_table_locks max_allowed_packet max_execution_time max_join_size
    max_prepared_stmt_count offline_mode updatable_views_with_limit`,
  "has an outcome that row events and dumps state explicitly": `
    autocommit completion_type character_set_filesystem innodb_autoinc_lock_mode sysdate_is_now
    transaction_isolation xa_detach_on_prepare`,
  "concerns connections, logins or password policies": `
    activate_* admin_* *authentication_* auto_generate_certs back_log bind_address
    character_set_client_handshake check_proxy_users create_admin_listener_thread init_connect local_infile
    mandatory_roles max_connect* max_user_connections mysqlx* net_* old_style_user_limits *password* port
    protocol_compression_algorithms require_secure_transport safe_user_create skip_grant_tables
    skip_name_resolve skip_networking skip_show_database socket ssl* tls_* validate_user_plugins`,
  "concerns replication or cloning, which Porpoise configures": `
    *binlog* clone* *gtid* group_replication_* init_replica master_* *relay_log* replica* report_* rpl_*
    server_id* skip_replica_start *slave* source_verify_checksum sync_*_info
    transaction_write_set_extraction expire_logs_days`,
  "only changes logs, statistics or what a client is shown": `
    console end_markers_in_json explain_* general_log* innodb_cmp_per_index_enabled
    innodb_ft_enable_diag_print innodb_monitor_* innodb_print_* innodb_status_* language lc_messages log_*
    long_query_time max_digest_length max_error_count min_examined_row_limit performance_schema*
    print_identified_with_as_hex profiling_history_size session_track_* show_* slow_*
    terminology_use_previous`,
  "concerns an engine other than InnoDB, or an unused interface": `
    archive blackhole concurrent_insert *delayed_* delay_key_write external_* federated ft_* innodb_api_*
    keep_files_on_create key_cache_* myisam_* ndb* *secondary_engine_* *_storage_engine* symbolic_links`,
  "concerns the process, its files or an upgrade": `
    *dir allow_suspicious_udfs avoid_temporal_upgrade check_table_functions chroot daemonize gdb init_file
    initialize* innodb_directories innodb_force_* innodb_temp_data_file_path
    innodb_validate_tablespace_paths new ngram old persist* pid_file secure_file_priv tc_heuristic_recover
    *upgrade`,
  "is always off in a Job": `
    event_scheduler`,
};
const PATTERNS = Object.values(OTHER_OPTIONS)
  .flatMap((names) => names.trim().split(/\s+/))
  .map((name) => new RegExp(`^${name.replaceAll("*", ".*")}$`));
const ALL_OPTIONS = [...new Set(["8.0", "8.4", "9.7"].flatMap(listMysqlOptionNames))];

test("every option of MySQL 8.0, 8.4 and 9.7 either affects data or has a reason why it does not", () => {
  expect(ALL_OPTIONS.filter((name) => isDataOption(name) === PATTERNS.some((one) => one.test(name)))).toEqual(
    [],
  );
  expect(Object.keys(DATA_OPTION_DEFAULTS).filter((name) => !ALL_OPTIONS.includes(name))).toEqual([]);
  expect(PATTERNS.filter((one) => !ALL_OPTIONS.some((name) => one.test(name)))).toEqual([]);
});

test("records only the values that differ from the defaults, under their names in my.cnf", () => {
  const variables = { time_zone: "+09:00", sql_mode: "", partial_revokes: "OFF" };
  const rows = Object.entries(variables).map(([name, value]) => ({ Variable_name: name, Value: value }));
  expect(parseDataOptions(rows)).toEqual({ default_time_zone: "+09:00", sql_mode: "" });
});

test("selects data options in any spelling", () => {
  expect(selectDataOptions({ "loose-ngram-token-size": "3", init_file: "x" })).toEqual({
    ngram_token_size: "3",
  });
});

test.each<[DataOptions, DataOptions, string | undefined]>([
  [{}, { default_time_zone: "utc", sql_mode: "ANSI", innodb_strict_mode: "OFF" }, undefined],
  [
    { partial_revokes: "ON", default_time_zone: "+09:00" },
    { partial_revokes: "1", default_time_zone: "+9:00" },
    undefined,
  ],
  [{ ngram_token_size: "3" }, {}, 'ngram_token_size: "3".'],
  [{}, { partial_revokes: "ON" }, 'partial_revokes: "OFF".'],
])("for data written under %j, a cluster with %j is advised to set %s", (source, target, advice) => {
  expect(describeOptionDifferences(source, target)?.split("spec.config: ")[1]).toBe(advice);
});
