/**
 * The MySQL options that Porpoise manages. Changing one could lose an acknowledged commit, bypass fencing or
 * make the server unreachable (I1, I5).
 */
import { canonicaliseOptionName, GROUP_TRANSACTION_SIZE_LIMIT } from "./options";

/** Options on which the replication protocol depends. */
const PROTOCOL_OPTIONS = [
  /^server_id$/,
  /^report_/,
  /^datadir$/,
  /^port$/,
  /^socket$/,
  /^log_bin(_(index|basename))?$/,
  /gtid_/,
  /^binlog_format$/,
  /^log_replica_updates$/,
  /relay_log/,
  /read_only$/,
  /^offline_mode$/,
  /^rpl_semi_sync_/,
  /^skip_replica_start$/,
  /^replica_preserve_commit_order$/,
  /^ssl_/,
  /^admin_/,
  /plugin_load/,
  /^init_file$/,
  /^group_replication_/,
];

/**
 * Options that omit transactions from the log, make a replica skip them, or change how the agent starts
 * mysqld.
 */
const RELATED_OPTIONS = [
  /^server_id_bits$/,
  /^show_replica_auth_info$/,
  /^binlog_(do|ignore)_db$/,
  /^binlog_(encryption|error_action)$/,
  /^replicate_/,
  /^replica_skip_errors$/,
  /^sql_replica_skip_counter$/,
  /^tc_heuristic_recover$/,
  /^(basedir|user|chroot|daemonize|pid_file|plugin_dir|log_error|bind_address|persisted_globals_load|upgrade)$/,
  /^initialize/,
  // These 8.0 options could break replication, lose its position or make members unreachable.
  /^(abort|disconnect)_replica_event_count$/,
  /^(source_info_(file|repository)|replica_parallel_type|log_bin_use_v1_row_events|no_dd_upgrade|ssl)$/,
  // These move data off the volume or bypass InnoDB's checks.
  /^innodb_(data_home_dir|data_file_path|log_group_home_dir|undo_directory|doublewrite_dir|force_recovery)$/,
  /^skip_(networking|grant_tables)$/,
  /^networking$/,
  /^grant_tables$/,
];

interface ReservedOption {
  readonly name: RegExp;
  /** The reason shown to the user, if the option's name does not make it obvious. */
  readonly reason?: string;
  /**
   * Users may have a valid use for the option, but it is not supported yet: the agent would overwrite their
   * value.
   */
  readonly isNotYetSupported?: true;
  /**
   * Release 0.1.0 accepted the option. A cluster may keep it in its spec, but mysqld uses Porpoise's value.
   */
  readonly isLegacyAccepted?: true;
}

/**
 * The other options in the agent's part of my.cnf (agent/mysqld/config/config.ts). test/unit/components/reservedOptions.test.ts compares
 * the two lists.
 */
const EXPLAINED: readonly ReservedOption[] = [
  // A primary accepts writes only with both set to 1. The agents relax them on replicas, which acknowledge a
  // transaction on receipt.
  { name: /^(sync_binlog|innodb_flush_log_at_trx_commit)$/, reason: "acknowledged commits depend on it" },
  { name: /^innodb_doublewrite$/, reason: "it repairs partially written pages after a power failure" },
  { name: /^binlog_checksum$/, reason: "it prevents corrupt events from being replicated" },
  { name: /^clone$/, reason: "it is needed to clone members" },
  {
    name: /^disabled_storage_engines$/,
    reason: "discarding unacknowledged transactions requires transactional tables",
    isNotYetSupported: true,
  },
  {
    name: /^replica_net_timeout$/,
    reason: "replicas use it to detect an unresponsive primary",
    isNotYetSupported: true,
    isLegacyAccepted: true, // It was accepted as slave_net_timeout.
  },
  // The applier runs these statements regardless of privileges and super_read_only.
  { name: /^init_replica$/, reason: "each replica would run it with all privileges", isLegacyAccepted: true },
  // With IDEMPOTENT, a replica would silently serve wrong data.
  { name: /^replica_exec_mode$/, reason: "a replica must not skip rows that differ", isLegacyAccepted: true },
  // A `loose_` option needs a restart, which a line that earlier releases skipped in an option file must not cause.
  { name: /^group_replication_transaction_size_limit$/, reason: "you can set it only without a prefix" },
  // Fencing cannot disconnect X Protocol clients (mysql.md, Waiting commits).
  {
    name: /^mysqlx(_|$)/,
    reason: "the X Protocol is disabled because its clients cannot be disconnected during a failover",
  },
];

const RESERVED: readonly ReservedOption[] = [
  ...EXPLAINED,
  ...[...PROTOCOL_OPTIONS, ...RELATED_OPTIONS].map((name) => ({ name })),
];

/**
 * Prefixes mysqld takes before an option (MySQL Reference Manual, "Program Option Modifiers"); they can be
 * stacked.
 */
const MODIFIER = /^(loose|skip|enable|disable|maximum)_/;

/** Recognises the option in any spelling and with any prefix. */
export const isReservedOption = (key: string): boolean => describeReservedOption(key) !== undefined;

/** Returns the validation message for a reserved option, or undefined if the option is not reserved. */
export function describeReservedOption(key: string): string | undefined {
  const found = find(key);
  if (found?.reason === undefined) return found && "is managed by Porpoise";
  return `is managed by Porpoise${found.isNotYetSupported ? " in this release" : ""}: ${found.reason}`;
}

/** Returns true for an option that a spec may have kept from 0.1.0, but that is not passed to mysqld. */
export const isIgnoredLegacyOption = (key: string): boolean => find(key)?.isLegacyAccepted === true;

function find(key: string): ReservedOption | undefined {
  let name = moderniseName(canonicaliseOptionName(key));
  if (name === GROUP_TRANSACTION_SIZE_LIMIT) return undefined;
  for (;;) {
    const found = RESERVED.find((one) => one.name.test(name));
    if (found !== undefined || !MODIFIER.test(name)) return found;
    name = name.replace(MODIFIER, "");
  }
}

/** MySQL also accepts the former names of many options, such as slave_net_timeout. */
const moderniseName = (name: string): string =>
  name.replaceAll("slave", "replica").replaceAll("master", "source");
