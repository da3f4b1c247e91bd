/**
 * Renders my.cnf from three parts: defaults, the user's options and Porpoise's options. The last value of an
 * option wins, so Porpoise's come last.
 *
 * Each of Porpoise's options protects an invariant or avoids a MySQL pitfall, and users cannot change them
 * (api/mysql/reservedOptions.ts).
 */
import { dirname, join, relative } from "node:path";
import { toBareOptionName } from "../../../api/mysql/options";
import { DISABLED_STORAGE_ENGINES, DEFAULT_SQL_MODE } from "../../../api/mysql/initialData";
import { parseMysqlSize } from "../../../api/kinds/quantity";
import { buildReplicationPortOptions, buildTlsFileOptions } from "../connections/replicationPort";
import { filterUserMyCnf } from "./filterUserConfig";
import { computeMemoryDefaults } from "./memoryDefaults";
import { computeConnectionLimits } from "../connections/ownConnections";
import type { ManagedMysqldOptions, MysqlPaths } from "../options";
import type { TemporarySpace } from "../../../api/wire/paths";
import { getMyCnfOption } from "./userOption";

/** The barrier waits 10^18 ms: larger values risk an overflow in the server. */
export const SEMI_SYNC_TIMEOUT = "1000000000000000000";

/** The directory is on the data volume (spill.ts) but outside the data directory, which may be replaced. */
export const getMysqldTmpdir = ({ datadir }: Pick<MysqlPaths, "datadir">): string =>
  join(dirname(datadir), "tmp");

/** Defaults that are also applied to a running mysqld, unless the user sets these options. */
export const DYNAMIC_OPTION_DEFAULTS: Readonly<Record<string, string>> = {
  // Otherwise not even root could create a trigger or function (error 1419). The restriction protects
  // replicas from non-deterministic statements, which row-based replication already does.
  log_bin_trust_function_creators: "ON",
  sql_mode: DEFAULT_SQL_MODE,
  binlog_expire_logs_auto_purge: "ON",
};

/** Omits those that the user's my.cnf overrides. */
export const selectDynamicOptionDefaults = (userConfig: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(DYNAMIC_OPTION_DEFAULTS).filter(
      ([name]) => getMyCnfOption(userConfig, name) === undefined,
    ),
  );

/**
 * Options for a replica's receiver and applier. The `follow` action also sets them at run time, which undoes a
 * SET GLOBAL.
 */
export const APPLIER_OPTIONS: Readonly<Record<string, string>> = {
  replica_net_timeout: "4",
  // The applier would run this SQL with all privileges, bypassing super_read_only.
  init_replica: "",
  // IDEMPOTENT ignores missing and duplicate rows, which would corrupt data without an error.
  replica_exec_mode: "STRICT",
};

/** These precede the user's options, which may override them. */
export const MYSQL_OPTION_DEFAULTS: Readonly<Record<string, string>> = {
  ...DYNAMIC_OPTION_DEFAULTS,
  // Otherwise mysqld purges old binary logs at startup, before the agent can retain those that are not
  // archived yet (measured on 9.7.4).
  binlog_expire_logs_auto_purge: "OFF",
  // Packaged servers name a directory that need not exist here.
  secure_file_priv: "NULL",
  replica_parallel_workers: "4",
  // An unresponsive DNS server would delay every reconnection after a failover.
  skip_name_resolve: "ON",
  // A primary rotates only by size, and it reads a file from the beginning when a replica connects
  // (rotation.ts) and during crash recovery.
  max_binlog_size: "128M",
};

/** The plugin cannot be unloaded, and mysqld does not start without it. */
const PERMANENT = "FORCE_PLUS_PERMANENT";

export type MyCnfInput = Pick<
  ManagedMysqldOptions,
  | "memberId"
  | "paths"
  | "serverId"
  | "port"
  | "adminPort"
  | "bindAddress"
  | "reportHost"
  | "address"
  | "config"
  | "isOutsidePod"
  | "cpuCount"
  | "encryption"
>;

/** Keeps the files that MySQL cannot encrypt off an encrypted member's volume (api/plan/encryption.ts). */
function buildTemporarySpaceOptions(
  { directory, bytes }: TemporarySpace,
  datadir: string,
): Readonly<Record<string, string>> {
  // This file holds the undo log of temporary tables, and never shrinks. Its path must be relative.
  const undoFile = `${relative(datadir, directory)}/ibtmp1:12M:autoextend:max:${Math.floor(bytes / 4 / 2 ** 20)}M`;
  return {
    tmpdir: directory,
    innodb_temp_tablespaces_dir: directory,
    innodb_temp_data_file_path: undoFile,
    log_output: "FILE",
    slow_query_log_file: join(directory, "slow.log"),
    general_log_file: join(directory, "general.log"),
  };
}

function buildReservedOptions(input: MyCnfInput): Readonly<Record<string, string>> {
  const { paths } = input;
  const temporary = input.encryption?.temporary;
  return {
    datadir: paths.datadir,
    socket: paths.socket,
    pid_file: `${paths.runDirectory}/mysqld.pid`,
    port: String(input.port),
    bind_address: input.bindAddress,
    server_id: String(input.serverId),
    report_host: input.reportHost,
    report_port: String(input.port),
    // Identifies a replica regardless of its address. A replacement member has the same host name
    // (exclude.ts).
    report_user: input.memberId,
    show_replica_auth_info: "ON",
    mysqlx: "0",
    // mysqld starts fenced. Only an action makes it writable (protocol.md, Fencing).
    super_read_only: "ON",
    read_only: "ON",
    offline_mode: "ON",
    skip_replica_start: "ON",
    // SET PERSIST would override this file.
    persisted_globals_load: "OFF",
    gtid_mode: "ON",
    enforce_gtid_consistency: "ON",
    log_bin: "binlog",
    relay_log: "relay",
    binlog_format: "ROW",
    log_replica_updates: "ON",
    // With OFF, the receiver would permanently skip the transactions that this member wrote before its volume
    // was emptied or cloned. GTIDs prevent loops.
    replicate_same_server_id: "ON",
    // This table holds each server's own applier position. Loading a dump of all databases drops it, and an
    // applier that replicated the drop would stop permanently (error 1146, measured on 9.7.4).
    replicate_ignore_table: "mysql.slave_worker_info",
    binlog_checksum: "CRC32",
    // ON would throw acknowledged relay logs away (mysql.md, Relay logs).
    relay_log_recovery: "OFF",
    replica_preserve_commit_order: "ON",
    ...APPLIER_OPTIONS,
    // mysqld starts fully durable. The `follow` action may relax this after recording it in state.json
    // (protocol.md, Power loss).
    sync_binlog: "1",
    innodb_flush_log_at_trx_commit: "1",
    // The value 1 would flush every event. The flush proxy flushes once for many acknowledgements instead.
    sync_relay_log: "10000",
    // A non-transactional table breaks the rewind, and a MEMORY table logs a truncation after each restart.
    disabled_storage_engines: DISABLED_STORAGE_ENGINES,
    plugin_load_add: "semisync_source.so;semisync_replica.so;mysql_clone.so",
    // The loose prefix is needed because mysqld loads no plugins while it initialises the data directory.
    loose_clone: "ON",
    // Otherwise a user with write access to the system tables could unload the plugins, and commits would no
    // longer wait for replicas (I5).
    loose_rpl_semi_sync_source: PERMANENT,
    loose_rpl_semi_sync_replica: PERMANENT,
    loose_rpl_semi_sync_source_enabled: "OFF",
    loose_rpl_semi_sync_source_timeout: SEMI_SYNC_TIMEOUT,
    loose_rpl_semi_sync_source_wait_no_replica: "ON",
    loose_rpl_semi_sync_source_wait_point: "AFTER_SYNC",
    loose_rpl_semi_sync_replica_enabled: "OFF",
    ...(paths.serverTls === undefined ? {} : buildTlsFileOptions(paths.serverTls)),
    ...(temporary && buildTemporarySpaceOptions(temporary, paths.datadir)),
    ...input.config,
  };
}

const formatOptionLines = (options: Readonly<Record<string, string>>): string[] =>
  Object.entries(options).map(([name, value]) => `${name}=${value}`);

/**
 * Matches the options that shape a new data directory or locate the server's files. Initialisation uses no
 * others: it loads no plugins and would fail on their options, and session or account options would break the
 * agent's first statements.
 */
const DATA_DIRECTORY_OPTION = /^(innodb_\w+|lower_case_table_names|basedir|\w+_dir|user)$/;

export const isDataDirectoryOption = (option: string): boolean =>
  DATA_DIRECTORY_OPTION.test(toBareOptionName(option));

/** Filters my.cnf text down to the options that initialisation uses. */
export const selectDataDirectoryOptions = (user: string): string =>
  user
    .split("\n")
    .filter((line) => isDataDirectoryOption(line.split("=")[0] ?? ""))
    .join("\n");

const USER_SECTION_HEADER = "# --- the user's\n[mysqld]\n";

/** Returns the user's part of a file from `renderMyCnf`, or undefined if it has none. */
export const extractUserConfig = (rendered: string): string | undefined =>
  rendered.split(USER_SECTION_HEADER)[1]?.split("\n\n# --- ")[0];

/** CLONE needs 131 KiB, and fails with MySQL's minimum of 128 KiB (error 1436, measured on 9.7.4). */
const MIN_THREAD_STACK_BYTES = 196_608;

export const enforceMinimumThreadStack = (requested: string | undefined): Readonly<Record<string, string>> =>
  requested !== undefined &&
  Number(parseMysqlSize(requested) ?? MIN_THREAD_STACK_BYTES) < MIN_THREAD_STACK_BYTES
    ? { thread_stack: String(MIN_THREAD_STACK_BYTES) }
    : {};

/** `userConfig` is my.cnf text, with or without section headers. */
export function renderMyCnf(userConfig: string, input: MyCnfInput): string {
  const user = filterUserMyCnf(userConfig, input).text;
  return [
    "# Made by the Porpoise agent at each start of mysqld; changes are lost.",
    "[mysqld]",
    ...formatOptionLines({
      ...MYSQL_OPTION_DEFAULTS,
      ...computeMemoryDefaults(user, input.cpuCount ?? 1),
      tmpdir: getMysqldTmpdir(input.paths),
    }),
    "",
    `${USER_SECTION_HEADER}${user.trimEnd()}`,
    "",
    "# --- what follows from it: connections of Porpoise's own",
    "[mysqld]",
    ...formatOptionLines({
      ...computeConnectionLimits({
        max_connections: getMyCnfOption(user, "max_connections"),
        max_user_connections: getMyCnfOption(user, "max_user_connections"),
      }),
      ...enforceMinimumThreadStack(getMyCnfOption(user, "thread_stack")),
    }),
    "",
    "# --- Porpoise's: last, so that nothing before it wins",
    "[mysqld]",
    ...formatOptionLines({ ...buildReservedOptions(input), ...buildReplicationPortOptions(user, input) }),
    "",
  ].join("\n");
}

/**
 * mysqld exits if `default_time_zone` is not in its time zone tables, which are empty in a new data directory
 * and in one created by 0.1.0. The agent therefore sets the option once mysqld is running (timeZones.ts).
 */
export const SYSTEM_TIME_ZONE_FLAG = "--default-time-zone=SYSTEM";

export const DISABLE_NATIVE_AIO_FLAG = "--innodb-use-native-aio=OFF";

/**
 * The arguments turn off the options that protect a running server, because they would stop initialisation.
 */
export function buildMysqldInitialiseArgs(configFile: string, datadir: string, initFile: string): string[] {
  return [
    `--defaults-file=${configFile}`,
    "--initialize-insecure",
    `--datadir=${datadir}`,
    `--init-file=${initFile}`,
    "--disable-log-bin",
    "--super-read-only=OFF",
    "--read-only=OFF",
    "--offline-mode=OFF",
    "--disabled-storage-engines=",
    // The value 2 shuts down as in a crash, after which mysqld cannot start on the new data (measured on
    // 9.7.4).
    "--innodb-fast-shutdown=1",
    SYSTEM_TIME_ZONE_FLAG,
    DISABLE_NATIVE_AIO_FLAG,
  ];
}
