/**
 * my.cnf, in three parts: defaults, the user's options, Porpoise's options. The last one wins, so Porpoise's
 * come last. Pure.
 *
 * Each of Porpoise's options guards an invariant or avoids a trap of MySQL; users may change none of them
 * (api/mysql/reserved.ts).
 */
import { dirname, join } from "node:path";
import { bareOption } from "../../api/mysql/options";
import { DISABLED_ENGINES, SQL_MODE } from "../../api/mysql/ownData";
import { parseMysqlSize } from "../../api/kinds/quantity";
import { entranceOptions, tlsFiles } from "./entrance";
import { filterUserConfig } from "./filterUserConfig";
import { connectionOptions } from "./ownConnections";
import type { MysqlOptions, MysqlPaths } from "./options";
import { userOption } from "./userOption";

/** The barrier waits 10^18 ms: larger values risk an overflow in the server. */
export const SEMI_SYNC_TIMEOUT = "1000000000000000000";

/** On the data volume (spill.ts), next to the data directory, which may be emptied or replaced. */
export const temporaryDirectory = ({ datadir }: Pick<MysqlPaths, "datadir">): string =>
  join(dirname(datadir), "tmp");

/** Defaults that a running mysqld gets, too, unless the user sets these options. */
export const ONLINE_DEFAULTS: Readonly<Record<string, string>> = {
  // Otherwise no user may create a trigger or a function, not even root (error 1419). It protects replicas
  // from statements that have another effect there; they get rows.
  log_bin_trust_function_creators: "ON",
  sql_mode: SQL_MODE,
  binlog_expire_logs_auto_purge: "ON",
};

/** For a mysqld that 23bafbb started: all of them that the user's my.cnf does not name. */
export const onlineDefaults = (userConfig: string): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(ONLINE_DEFAULTS).filter(([name]) => userOption(userConfig, name) === undefined),
  );

/**
 * How a replica receives and applies. `follow` sets it on a running mysqld, too: one that 23bafbb
 * started may have other values (api/mysql/reserved.ts).
 */
export const APPLIER_OPTIONS: Readonly<Record<string, string>> = {
  replica_net_timeout: "4",
  // The applier would run it with all rights, past super_read_only.
  init_replica: "",
  // IDEMPOTENT ignores rows that are missing or exist already: wrong data, without an error.
  replica_exec_mode: "STRICT",
};

/** Before the user's part, which may change these. */
export const DEFAULTS: Readonly<Record<string, string>> = {
  ...ONLINE_DEFAULTS,
  // A start deletes old binary logs before anybody can say that the archive has yet to read them (measured,
  // 9.7.4).
  binlog_expire_logs_auto_purge: "OFF",
  // Packaged servers name a directory that need not exist here.
  secure_file_priv: "NULL",
  replica_parallel_workers: "4",
  // A name server that does not answer would delay every reconnect of a failover.
  skip_name_resolve: "ON",
  // For a primary, which rotates by size alone: a replica that connects makes it read a file from its
  // beginning (rotation.ts), and so does a start after a crash.
  max_binlog_size: "128M",
};

/** A plugin that nobody can unload, and without which mysqld does not start. */
const PERMANENT = "FORCE_PLUS_PERMANENT";

export type ConfigInput = Pick<
  MysqlOptions,
  | "memberId"
  | "paths"
  | "serverId"
  | "port"
  | "bindAddress"
  | "reportHost"
  | "address"
  | "durability"
  | "config"
  | "isOutsidePod"
>;

function ownOptions(input: ConfigInput): Readonly<Record<string, string>> {
  const { paths } = input;
  return {
    datadir: paths.datadir,
    socket: paths.socket,
    pid_file: `${paths.run}/mysqld.pid`,
    port: String(input.port),
    bind_address: input.bindAddress,
    server_id: String(input.serverId),
    report_host: input.reportHost,
    report_port: String(input.port),
    // Identifies a replica whatever address it comes from: its successor has the same host name (exclude.ts).
    report_user: input.memberId,
    show_replica_auth_info: "ON",
    mysqlx: "0",
    // Boots closed: only a verb opens (protocol.md, Fencing).
    super_read_only: "ON",
    read_only: "ON",
    offline_mode: "ON",
    skip_replica_start: "ON",
    // SET PERSIST would win over this file.
    persisted_globals_load: "OFF",
    gtid_mode: "ON",
    enforce_gtid_consistency: "ON",
    log_bin: "binlog",
    relay_log: "relay",
    binlog_format: "ROW",
    log_replica_updates: "ON",
    // With OFF the receiver ignores what this member wrote before its volume was emptied or cloned, and would
    // lack it forever. GTIDs prevent loops.
    replicate_same_server_id: "ON",
    // Each server's own: where its applier has got to. A dump of all databases drops the table, and an
    // applier that does the same stops at once, for good (error 1146, measured, 9.7.4).
    replicate_ignore_table: "mysql.slave_worker_info",
    binlog_checksum: "CRC32",
    // ON would throw acknowledged relay logs away (mysql.md, Relay logs).
    relay_log_recovery: "OFF",
    replica_preserve_commit_order: "ON",
    ...APPLIER_OPTIONS,
    // Boots durable; `follow` relaxes after it is noted in state.json (Power loss).
    sync_binlog: "1",
    innodb_flush_log_at_trx_commit: "1",
    sync_relay_log: input.durability === "disk" ? "1" : "10000",
    // A table that is not transactional breaks the rewind; a MEMORY table logs its emptying after a restart.
    disabled_storage_engines: DISABLED_ENGINES,
    plugin_load_add: "semisync_source.so;semisync_replica.so;mysql_clone.so",
    // Loose: the run that makes the data directory loads no plugins.
    loose_clone: "ON",
    // Whoever may write in MySQL's own tables could unload them, and commits would wait for no replica (I5).
    loose_rpl_semi_sync_source: PERMANENT,
    loose_rpl_semi_sync_replica: PERMANENT,
    loose_rpl_semi_sync_source_enabled: "OFF",
    loose_rpl_semi_sync_source_timeout: SEMI_SYNC_TIMEOUT,
    loose_rpl_semi_sync_source_wait_no_replica: "ON",
    loose_rpl_semi_sync_source_wait_point: "AFTER_SYNC",
    loose_rpl_semi_sync_replica_enabled: "OFF",
    ...(paths.serverTls === undefined ? {} : tlsFiles(paths.serverTls)),
    ...input.config,
  };
}

const lines = (options: Readonly<Record<string, string>>): string[] =>
  Object.entries(options).map(([name, value]) => `${name}=${value}`);

/**
 * The user's options that decide how the data directory is made, and where the server's own files are. The
 * run that makes it loads no plugins and would end at their options, and options for sessions and accounts
 * would break the agents' first statements.
 */
const OF_DATA = /^(innodb_\w+|lower_case_table_names|basedir|\w+_dir|user)$/;

export const isOfData = (option: string): boolean => OF_DATA.test(bareOption(option));

/** my.cnf text with those alone. */
export const dataOptions = (user: string): string =>
  user
    .split("\n")
    .filter((line) => isOfData(line.split("=")[0] ?? ""))
    .join("\n");

const USERS = "# --- the user's\n[mysqld]\n";

/** The user's part of a file that `renderConfig` has made; undefined when there is none. */
export const usersPart = (rendered: string): string | undefined =>
  rendered.split(USERS)[1]?.split("\n\n# --- ")[0];

/**
 * CLONE needs 131 KiB: with MySQL's least, 128 KiB, no member can be copied (error 1436, measured, 9.7.4).
 */
const STACK = 196_608;

export const stackOption = (asked: string | undefined): Readonly<Record<string, string>> =>
  asked !== undefined && Number(parseMysqlSize(asked) ?? STACK) < STACK
    ? { thread_stack: String(STACK) }
    : {};

/** The whole file. `userConfig` is my.cnf text, with or without section headers. */
export function renderConfig(userConfig: string, input: ConfigInput): string {
  const user = filterUserConfig(userConfig, input).text;
  return [
    "# Made by the Porpoise agent at each start of mysqld; changes are lost.",
    "[mysqld]",
    ...lines({ ...DEFAULTS, tmpdir: temporaryDirectory(input.paths) }),
    "",
    `${USERS}${user.trimEnd()}`,
    "",
    "# --- what follows from it: connections of Porpoise's own",
    "[mysqld]",
    ...lines({
      ...connectionOptions({
        max_connections: userOption(user, "max_connections"),
        max_user_connections: userOption(user, "max_user_connections"),
      }),
      ...stackOption(userOption(user, "thread_stack")),
    }),
    "",
    "# --- Porpoise's: last, so that nothing before it wins",
    "[mysqld]",
    ...lines({ ...ownOptions(input), ...entranceOptions(user, input) }),
    "",
  ].join("\n");
}

/**
 * mysqld ends when it does not find `default_time_zone` in its tables, which are empty in new data and in
 * data of 23bafbb. So the agent sets it once mysqld runs (timeZones.ts).
 */
export const NO_TIME_ZONE = "--default-time-zone=SYSTEM";

/** In place of the kernel's own asynchronous reading and writing. */
export const WITHOUT_AIO = "--innodb-use-native-aio=OFF";

/** Arguments of the run that makes a data directory: options that protect a server would only stop it. */
export function initialiseArguments(configFile: string, datadir: string, initFile: string): string[] {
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
    // With 2, an end like a crash, no mysqld starts on the new data (measured, 9.7.4).
    "--innodb-fast-shutdown=1",
    NO_TIME_ZONE,
    WITHOUT_AIO,
  ];
}
