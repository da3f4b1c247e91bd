/**
 * What a migration does not have to copy, and why. The differential test takes the columns and variables from the
 * servers, and fails for any that is neither copied, nor reported, nor listed here.
 */

/** Columns as `table.column` in lower case, with the warning that must be in the report if their values differ. */
export const REPORTED_COLUMNS: readonly (readonly [columns: RegExp, warning: RegExp])[] = [
  [/^user\.(super|file|shutdown)_priv$/, /admin@% is migrated without (?=.*SUPER)(?=.*FILE)(?=.*SHUTDOWN)/],
  [/^(user|db)\.delete_history_priv$/, /without .*DELETE HISTORY on shop/],
  [/^db\.show_create_routine_priv$/, /without .*SHOW CREATE ROUTINE on shop/],
  [/^global_grants\./, /admin@% is migrated without .*SYSTEM_USER/],
  [/^proxies_priv\./, /admin@% is migrated without .*PROXY on api@%/],
  [/^password_history\./, /granter@% is migrated without .*its password history/],
  [/^user\.user_attributes\.additional_password$/, /granter@% is migrated without .*its secondary password/],
  [/^user\.(plugin|password|authentication_string)$/, /api@%.* logs in with the password in the Secret/],
  [/^user\.max_statement_time$/, /limited@% is migrated without .*MAX_STATEMENT_TIME/],
  [/^\w+\.definer$/, /becomes the definer/],
  [/^events\.status$/, /shop.forgotten is copied as disabled/],
];

export const EXEMPT_COLUMNS: Readonly<Record<string, RegExp>> = {
  "records who did something, or when":
    /_priv\.(grantor|timestamp)$|\.(created|last_altered|last_executed|originator)$|\.priv\.version_id$/,
  "the server never sets it":
    /^routines\.(external_name|sql_path)$|^schemata\.sql_path$|^triggers\.action_(condition|reference_\w+_table)$/,
  "names the language, which is always SQL, in different ways": /^routines\.external_language$/,
  "is derived from the definition, whose results the probes compare":
    /^views\.(view_definition|algorithm)$|^routines\.dtd_identifier$/,
  "is a comment, which MySQL does not have for databases": /^schemata\.schema_comment$/,
  "the cluster's spec.encryption decides it": /^schemata\.default_encryption$/,
  "a role becomes a locked account, as in MySQL": /\.is_role$/,
  "is compared in the view mysql.user":
    /^global_priv\.priv\.(access|plugin|authentication_string|ssl_\w+|x509_\w+|max_\w+|default_role)$/,
};

/** These variables are compared by other code than that for api/mysql/behaviourVariables.ts. */
export const SEPARATELY_COMPARED_VARIABLES = [
  "sql_mode",
  "time_zone",
  "system_time_zone",
  "lower_case_table_names",
];

const anyOf = (names: string): RegExp =>
  new RegExp(`^(${names.trim().replaceAll("*", ".*").split(/\s+/).join("|")})$`);

export const EXEMPT_VARIABLES: Readonly<Record<string, RegExp>> = {
  "describes the host or the build": anyOf(`
    version* have_* license hostname build_id server_* protocol_version innodb_version large_* lower_case_file_system
    character_set_system container_aware locked_in_memory core_file`),
  "locates files, or controls access to them, for which no account has the FILE privilege": anyOf(`
    *dir *_dirs *_path pid_file socket init_file secure_file_priv character_set_filesystem innodb_directories
    innodb_undo_directory select_into_* keep_files_on_create`),
  "configures replication, which Porpoise manages": anyOf(`
    *binlog* *relay_log* *gtid* replica* *slave* rpl_* report_* *master_* *source_* group_replication_* wsrep_* clone_*
    init_replica skip_replica_start sql_replica_skip_counter rbr_exec_mode read_only super_read_only offline_mode
    expire_logs_days sql_log_bin transaction_write_set_extraction innodb_replication_delay terminology_use_previous`),
  "configures listeners, TLS and the transport, which Porpoise manages": anyOf(`
    port bind_address admin_* create_admin_listener_thread extra_* mysqlx* ssl_* tls_* auto_generate_certs tcp_*
    skip_networking proxy_protocol_networks protocol_compression_algorithms redirect_url connect_timeout net_retry_count
    net_buffer_length max_connect_errors session_track_* progress_report_time`),
  "concerns plugins and host names, which the report names for each account": anyOf(`
    authentication_policy default_authentication_plugin caching_sha2_* sha256_* *proxy_users old_passwords secure_auth
    skip_name_resolve`),
  "concerns the administration of the server and its accounts": anyOf(`
    persist* plugin_maturity allow_suspicious_udfs skip_grant_tables generated_random_password_length
    print_identified_with_as_hex strict_password_validation keyring_operations debug_* ignore_builtin_innodb
    innodb_read_only* innodb_force_(recovery|load_corrupted) innodb_fast_shutdown innodb_api_*`),
  "an account with an expired password can run no statement with either value":
    /^disconnect_on_expired_password$/,
  "concerns logs and diagnostics": anyOf(`
    log_* general_log* slow_* long_query_time min_examined_row_limit sql_log_off performance_schema* profiling* userstat
    max_digest_length end_markers_in_json explain_* note_verbosity show_compatibility_56 show_old_temporals
    innodb_(monitor|print|status|cmp)_* innodb_deadlock_report innodb_ft_(aux_table|enable_diag_print)`),
  "limits capacity, which follows the cluster's resources": anyOf(`
    max_(user_)?connections back_log open_files_limit thread_* *_cache *_cache_* *_buffer_* *_block_size *_prealloc_size
    *_mem_size *connection_memory_* max_session_mem_used max_heap_table_size tmp_*_size temptable_* max_tmp_* big_tables
    internal_tmp_* metadata_locks_* innodb_open_files innodb_online_alter_log_max_size`),
  "changes only the plan of a statement or how it waits": anyOf(`
    optimizer_* *histogram_* analyze_* use_stat_tables eq_range_index_dive_limit max_seeks_for_key max_length_for_sort_data
    expensive_subquery_limit in_predicate_conversion_threshold max_rowid_filter_size rowid_merge_buff_size multi_range_count
    sql_buffer_result new new_mode *alter_(table|algorithm) avoid_temporal_upgrade low_priority_updates max_write_lock_count
    innodb_(stats|alter|ddl|defragment|instant_alter)* innodb_ft_(num_word_optimize|sort_pll_degree)
    innodb_(deadlock_detect|table_locks|optimize_fulltext_only|prefix_index_cluster_optimization|native_foreign_keys)`),
  "follows from max_join_size": /^sql_big_selects$/,
  "tunes InnoDB's I/O and background work": anyOf(`
    innodb_(adaptive|buf|change|checksum|data_file|doublewrite|flush|fsync|idle|io|log|lru|max|old|purge|redo|spin|sync)*
    innodb_(thread|undo|use|truncate|segment|rollback_segments|page_cleaners|extend|autoextend|linux|numa|fatal|index)*
    innodb_*(_threads|_concurrency|read_ahead*) innodb_(concurrency_tickets|dedicated_server|support_xa)
    innodb_(validate_tablespace_paths|immediate_scrub_data_uncompressed) sync_frm flush flush_time`),
  "changes only how data is stored, and the schema trial reports a table that does not fit": anyOf(`
    *encrypt_* *_encrypt *encryption_(key|rotat|threads|privilege)* default_table_encryption *compression_* mysql56_temporal_format
    innodb_(page_size|default_row_format|file_per_table|file_format*|large_prefix|fill_factor)`),
  "concerns other storage engines or features whose use the check rejects": anyOf(`
    *storage_engine* myisam* aria_* ft_* key_* concurrent_insert delay* max_*delayed_threads skip_external_locking
    deadlock_* *secondary_engine_* system_versioning_* mhnsw_*`),
  "each session gets it from its client or its database":
    /^(character_set|collation)_(client|connection|results|database)$/,
  "the server ignores it": /^(date|time|datetime)_format$/,
};
