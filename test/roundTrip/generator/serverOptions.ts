/** Draws the server options that a group of cases shares. Pure. */
import { SeededRandom } from "../../sim/random";

export type ServerOptions = Readonly<Record<string, string>>;

/** Every server has room for a group's tables, and spends no time on allocating memory for statistics. */
export const SIZE_OPTIONS: ServerOptions = {
  table_open_cache: "1000",
  innodb_buffer_pool_size: "64M",
  innodb_log_buffer_size: "4M",
  performance_schema_digests_size: "100",
  performance_schema_error_size: "0",
  performance_schema_events_statements_history_long_size: "0",
};

/** Values other than the default, for options that the MySQL manual describes as affecting data or binary logs. */
const OPTION_VALUES: Readonly<Record<string, readonly string[]>> = {
  auto_increment_increment: ["2", "5"],
  binlog_row_metadata: ["FULL"],
  binlog_row_value_options: ["PARTIAL_JSON"],
  binlog_rows_query_log_events: ["ON"],
  binlog_transaction_compression: ["ON"],
  block_encryption_mode: ["aes-256-ecb"],
  default_week_format: ["1", "3", "6"],
  div_precision_increment: ["0", "12"],
  explicit_defaults_for_timestamp: ["OFF"],
  group_concat_max_len: ["64"],
  innodb_autoinc_lock_mode: ["0", "1"],
  innodb_default_row_format: ["compact", "redundant"],
  innodb_ft_enable_stopword: ["OFF"],
  innodb_ft_max_token_size: ["10"],
  innodb_ft_min_token_size: ["2", "5"],
  lc_time_names: ["de_DE", "fr_FR"],
  lower_case_table_names: ["1"],
  max_allowed_packet: ["4194304"],
  ngram_token_size: ["1", "3"],
  partial_revokes: ["ON"],
  sql_generate_invisible_primary_key: ["ON"],
  transaction_isolation: ["READ-COMMITTED"],
};

/** Their number is prime, so that consecutive groups of the usual sizes get different ones. */
const TIME_ZONES = [
  "Europe/Berlin",
  "Asia/Tokyo",
  "-08:00",
  "America/New_York",
  "Australia/Lord_Howe",
  "SYSTEM",
  "+05:30",
];
const COLLATIONS = ["utf8mb4_0900_ai_ci", "utf8mb4_general_ci", "utf8mb4_bin", "latin1_swedish_ci"];
const SQL_MODES = [
  "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO",
  "NO_UNSIGNED_SUBTRACTION,TIME_TRUNCATE_FRACTIONAL",
  "PIPES_AS_CONCAT,ANSI_QUOTES,STRICT_ALL_TABLES",
  "NO_BACKSLASH_ESCAPES,STRICT_TRANS_TABLES",
];

export interface OptionHistory {
  readonly initial: ServerOptions;
  /** Dynamic options that change after the first backup. */
  readonly changed: ServerOptions;
}

export function generateServerOptions(seed: number): OptionHistory {
  const random = new SeededRandom(-seed);
  const collation = random.pick(COLLATIONS);
  const initial: Record<string, string> = {
    default_time_zone: TIME_ZONES[seed % TIME_ZONES.length] ?? "SYSTEM",
    character_set_server: collation.replace(/_.*/, ""),
    collation_server: collation,
    sql_mode: random.pick(SQL_MODES),
    // Each applier thread has its own last time zone (see `inOtherTimeZone`), so more threads would make runs differ.
    replica_parallel_workers: "1",
  };
  for (const [name, values] of Object.entries(OPTION_VALUES))
    if (random.chance(0.5)) initial[name] = random.pick(values);
  const changed: Record<string, string> = {};
  if (random.chance(0.7)) random.pick([initial, changed])["innodb_strict_mode"] = "OFF";
  return { initial, changed };
}
