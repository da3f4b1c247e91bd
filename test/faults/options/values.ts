/**
 * Valid but extreme values for each option that admission accepts in the tested series: the minimum, the
 * maximum, enum values, and values typical of security policies or old my.cnf files.
 */
import { listMysqlOptionNames, findMysqlOptionInfo, type MysqlOptionInfo } from "../../../api/mysql/options";
import { isReservedOption } from "../../../api/mysql/reservedOptions";
import { isOptionInTestedBuild, TESTED_MYSQL_SERIES as version } from "../../kit/process/mysqlPackage";
import { buildShopCluster } from "../../samples/webhookCluster";
import { validateMysqlConfig } from "../../../webhooks/mysqlcluster/config";
import { SeededRandom } from "../../sim/random";

export interface MysqlOptionSetting {
  readonly name: string;
  readonly value: string;
}

/** Realistic values for text options, which have no range, and for numbers that can be harmful mid-range. */
const EXPLICIT_VALUES: Readonly<Record<string, readonly string[]>> = {
  authentication_policy: ["caching_sha2_password", "sha256_password", "*", "*,*", "mysql_native_password"],
  binlog_expire_logs_seconds: ["0", "1", "4294967295"],
  caching_sha2_password_storage_format: ["PBKDF2_SHA512"],
  character_set_filesystem: ["latin1"],
  character_set_server: ["latin1", "utf16", "binary"],
  check_table_functions: ["WARN", "ABORT"],
  // The delay exceeds the clone stall timeout. The bandwidths are high enough to keep a test short.
  clone_delay_after_data_drop: ["0", "35"],
  clone_max_data_bandwidth: ["0", "8", "1048576"],
  clone_max_network_bandwidth: ["8", "1048576"],
  clone_valid_donor_list: ["db1:3306,db2:3306"],
  default_authentication_plugin: ["mysql_native_password", "sha256_password"],
  collation_server: ["latin1_swedish_ci", "utf8mb4_tr_0900_ai_ci"],
  default_storage_engine: ["MyISAM", "MEMORY"],
  default_time_zone: ["Europe/Berlin", "+05:30", "US/Pacific"],
  default_tmp_storage_engine: ["MyISAM", "MEMORY"],
  explicit_defaults_for_timestamp: ["OFF"],
  external_table_secondary_storage_engine: [""],
  external_table_storage_engine: [""],
  ft_boolean_syntax: ['+ -><()~*:""&|'],
  ft_stopword_file: [""],
  general_log_file: ["general.log"],
  init_connect: ["SET NAMES latin1", "SET autocommit=0"],
  init_replica: ["SET sql_mode=''"],
  init_slave: ["SET sql_mode=''"],
  innodb_buffer_pool_filename: ["pool"],
  innodb_change_buffering: ["none"],
  innodb_checksum_algorithm: ["strict_crc32", "none"],
  innodb_default_row_format: ["redundant", "compact"],
  innodb_flush_method: ["fsync", "O_DSYNC", "O_DIRECT_NO_FSYNC"],
  innodb_ft_server_stopword_table: [""],
  innodb_ft_user_stopword_table: [""],
  innodb_log_writer_threads: ["OFF", "ON"],
  innodb_monitor_disable: ["all"],
  innodb_monitor_enable: ["all"],
  innodb_monitor_reset: ["all"],
  innodb_monitor_reset_all: ["all"],
  // More read and write threads would exhaust the machine's shared limit on asynchronous I/O requests.
  innodb_read_io_threads: ["1", "16"],
  innodb_stats_method: ["nulls_unequal"],
  innodb_temp_data_file_path: ["ibtmp1:12M:autoextend:max:64M"],
  // Admission requires a larger redo log for higher values.
  innodb_thread_concurrency: ["1", "40"],
  innodb_tmpdir: ["/tmp"],
  innodb_write_io_threads: ["1", "16"],
  lc_messages: ["de_DE", "ja_JP"],
  lc_time_names: ["de_DE"],
  log_error_services: ["log_filter_internal;log_sink_internal", "log_filter_internal;log_sink_json"],
  log_error_suppression_list: ["MY-013360"],
  log_isam: ["isam.log"],
  log_tc: ["tc.log"],
  mandatory_roles: ["reader", "`reader`@`%`,writer"],
  myisam_recover_options: ["BACKUP,FORCE", "OFF"],
  myisam_stats_method: ["nulls_unequal"],
  ndbcluster: ["OFF"],
  optimizer_switch: ["index_merge=off,derived_merge=off,materialization=off"],
  optimizer_trace: ["enabled=on"],
  optimizer_trace_features: ["greedy_search=off"],
  performance_schema_instrument: ["%=OFF", "%=ON"],
  performance_schema_logger: [""],
  performance_schema_meter: [""],
  protocol_compression_algorithms: ["zlib,uncompressed", "uncompressed"],
  replica_load_tmpdir: ["/tmp"],
  secure_file_priv: ["", "/tmp"],
  session_track_system_variables: ["*", ""],
  // OFF would send the test's addresses to the machine's DNS server.
  skip_name_resolve: ["ON"],
  slave_load_tmpdir: ["/tmp"],
  slow_query_log_file: ["slow.log"],
  // These include the defaults of earlier MySQL releases.
  thread_stack: ["131072", "196608", "262144", "286720", "2097152"],
  tls_ciphersuites: ["TLS_AES_256_GCM_SHA384", ""],
  tls_version: ["TLSv1.2", "TLSv1.3"],
  tmpdir: ["/tmp"],
};

/** These options constrain each other, so they never share a group. */
const DEPENDENT_OPTIONS: Readonly<Record<string, string>> = {
  collation_server: "character_set_server",
  innodb_buffer_pool_size: "innodb_page_size",
  innodb_thread_concurrency: "innodb_page_size",
  replica_compressed_protocol: "protocol_compression_algorithms",
  slave_compressed_protocol: "protocol_compression_algorithms",
};

/** Built-in plugins and Performance Schema consumers. */
const ON_OFF_OPTIONS = /^(archive|blackhole|federated|ngram|ndbinfo|performance_schema_consumer_\w+)$/;
/** Directories, files and hosts have no value that is valid everywhere, and NDB cannot be enabled. */
const SKIPPED_OPTIONS =
  /^(ndb|clone_ssl_)|(_dir|_dirs|_path|_file|_destination|_source|directories|_subject|_component|_host|_user)$/;

/** For larger enums, only the first and last values are tested. */
const MAX_ENUM_VALUES = 4;

/** Upper limits that keep a test's resource use acceptable. */
const MAX_VALUES: readonly (readonly [name: RegExp, most: bigint])[] = [
  [/^performance_schema_/, 5_000n],
  // These limits allocate nothing, and must leave room for the session buffers below.
  [/connection_memory_limit$/, 2n ** 32n],
  [/(size|ram|mmap|memory|limit|packet|capacity|_len|length)$/, 2n ** 26n],
  [/(connections|_cache|open_files|open_files_limit|back_log)$/, 5_000n],
  [/./, 2n ** 31n - 1n],
];

/** Lists all values to test that admission accepts, ordered by option. */
function listSettings(): readonly MysqlOptionSetting[] {
  return listMysqlOptionNames(version)
    .filter((name) => !isReservedOption(name) && isOptionInTestedBuild(name))
    .flatMap((name) => {
      const info = findMysqlOptionInfo(name, version);
      const values = info === undefined ? [] : listExtremeValues(name, info);
      return values.map((value) => ({ name, value })).filter((setting) => isAdmitted(setting));
    });
}

export const isChangeableAfterCreation = (setting: MysqlOptionSetting): boolean =>
  isAdmitted(setting, buildShopCluster({ version }));

const isAdmitted = (
  { name, value }: MysqlOptionSetting,
  previous?: ReturnType<typeof buildShopCluster>,
): boolean =>
  validateMysqlConfig({
    next: buildShopCluster({ version, config: { [name]: value } }),
    previous,
    facts: {},
  }).every(({ severity }) => severity !== "error");

function listExtremeValues(
  name: string,
  { type, range, allowedValues = [] }: MysqlOptionInfo,
): readonly string[] {
  const written = EXPLICIT_VALUES[name];
  if (written !== undefined) return written;
  if (type === "bool" || ON_OFF_OPTIONS.test(name)) return ["ON", "OFF"];
  if (type === "enum")
    return allowedValues.length <= MAX_ENUM_VALUES
      ? allowedValues
      : [allowedValues[0] ?? "", allowedValues.at(-1) ?? ""];
  if (type === "set") return ["", allowedValues.join(","), ...allowedValues.slice(0, 1)];
  if (range !== undefined) return [...listMinimumValues(range.min), capMaximum(name, range.max)];
  return SKIPPED_OPTIONS.test(name) ? [] : ["1"];
}

/** -1 and 0 often mean "automatic" or "none", so the next number is tested as the real minimum. */
const listMinimumValues = (minimum: string): string[] =>
  minimum === "-1" || minimum === "0" ? [minimum, String(Number(minimum) + 1)] : [minimum];

function capMaximum(name: string, maximum: string): string {
  const [, limit = 0n] = MAX_VALUES.find(([pattern]) => pattern.test(name)) ?? [];
  const value = BigInt(maximum);
  return String(value < limit ? value : limit);
}

/** With this size, most groups pass and searching a failing group stays quick. */
const DEFAULT_GROUP_SIZE = 80;

interface GroupingOptions {
  readonly size?: number;
  /** Selects the settings to include. */
  readonly isWanted?: (setting: MysqlOptionSetting) => boolean;
}

/**
 * Divides the settings into groups of about `size`, with each option at most once per group. Deterministic
 * for a given seed.
 */
export function groupOptionSettings(
  seed: number,
  { size = DEFAULT_GROUP_SIZE, isWanted = () => true }: GroupingOptions = {},
): MysqlOptionSetting[][] {
  const random = new SeededRandom(seed);
  const all = listSettings().filter(isWanted);
  const names = new Set(all.map(({ name }) => DEPENDENT_OPTIONS[name] ?? name));
  const options = [...names].map((wanted) =>
    all.filter(({ name }) => (DEPENDENT_OPTIONS[name] ?? name) === wanted),
  );
  const maxValuesPerOption = Math.max(0, ...options.map(({ length }) => length));
  const groups = Array.from(
    { length: Math.max(maxValuesPerOption, Math.round(all.length / size)) },
    (): MysqlOptionSetting[] => [],
  );
  for (const settings of shuffled(options, random)) {
    const emptiest = shuffled(groups, random).sort((a, b) => a.length - b.length);
    for (const [at, setting] of settings.entries()) emptiest[at]?.push(setting);
  }
  return groups;
}

function shuffled<T>(all: readonly T[], random: SeededRandom): T[] {
  return all
    .map((one) => [random.next(), one] as const)
    .sort(([a], [b]) => a - b)
    .map(([, one]) => one);
}
