/**
 * Options that belong to Porpoise: with one of them changed an acknowledged commit could be lost, the fence
 * passed, or the server not found (I1, I5).
 */
import { canonicalOption } from "./options";

/** What the protocol rests on. */
const API = [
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
 * Of the same nature: transactions left out of the log or skipped by a replica, and the frame the agent
 * starts mysqld in.
 */
const KIN = [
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
  // Of 8.0: replication would break or lose its place, and members not be reached.
  /^(abort|disconnect)_replica_event_count$/,
  /^(source_info_(file|repository)|replica_parallel_type|log_bin_use_v1_row_events|no_dd_upgrade|ssl)$/,
  // Off the volume, or past its checks.
  /^innodb_(data_home_dir|data_file_path|log_group_home_dir|undo_directory|doublewrite_dir|force_recovery)$/,
  /^skip_(networking|grant_tables)$/,
  /^networking$/,
  /^grant_tables$/,
];

interface Reserved {
  readonly name: RegExp;
  /** Where the name does not tell; it is told behind "belongs to Porpoise: ". */
  readonly why?: string;
  /**
   * A user may have a use for it, which no code carries out yet: the agent would write its own value over
   * his.
   */
  readonly forNow?: true;
  /** 23bafbb took it. A cluster that has it keeps it in its spec, and mysqld gets ours. */
  readonly wasTaken?: true;
}

/**
 * What else stands in the agent's own part of my.cnf (agent/mysqld/config.ts; test/reserved.test.ts
 * compares).
 */
const EXPLAINED: readonly Reserved[] = [
  // The primary has 1 and 1, or it is not armed; the agents relax replicas, whose acknowledgement is the
  // receipt.
  { name: /^(sync_binlog|innodb_flush_log_at_trx_commit)$/, why: "acknowledged commits depend on it" },
  { name: /^innodb_doublewrite$/, why: "a page half written at a power cut is mended by it" },
  { name: /^binlog_checksum$/, why: "a damaged event must not be replicated" },
  { name: /^clone$/, why: "members are copied by it" },
  { name: /^disabled_storage_engines$/, why: "a rewind needs transactional tables", forNow: true },
  {
    ...{ name: /^replica_net_timeout$/, why: "replicas notice a silent primary by it" },
    ...{ forNow: true, wasTaken: true }, // As slave_net_timeout.
  },
  // Statements of the applier, which no privilege and no super_read_only holds back.
  { name: /^init_replica$/, why: "each replica would run it with all rights", wasTaken: true },
  // IDEMPOTENT: wrong data would be served, and nobody told.
  { name: /^replica_exec_mode$/, why: "a replica must not pass over rows that differ", wasTaken: true },
  // No fence cuts its clients (mysql.md, Waiting commits).
  { name: /^mysqlx(_|$)/, why: "the X Protocol is off, since its clients cannot be cut off in a failover" },
];

const RESERVED: readonly Reserved[] = [...EXPLAINED, ...[...API, ...KIN].map((name) => ({ name }))];

/**
 * Prefixes mysqld takes before an option (MySQL Reference Manual, "Program Option Modifiers"); they can be
 * stacked.
 */
const MODIFIER = /^(loose|skip|enable|disable|maximum)_/;

/** Whether the option, in any spelling and behind any prefix, is Porpoise's. */
export const isReserved = (key: string): boolean => reservation(key) !== undefined;

/** What is said of an option of Porpoise's: "belongs to Porpoise", and why where the name does not tell. */
export function reservation(key: string): string | undefined {
  const found = find(key);
  if (found?.why === undefined) return found && "belongs to Porpoise";
  return `belongs to Porpoise${found.forNow ? " for now" : ""}: ${found.why}`;
}

/** Whether a cluster may have it in its spec from 23bafbb, and mysqld does not get it. */
export const isLeftOut = (key: string): boolean => find(key)?.wasTaken === true;

function find(key: string): Reserved | undefined {
  let name = currentWords(canonicalOption(key));
  for (;;) {
    const found = RESERVED.find((one) => one.name.test(name));
    if (found !== undefined || !MODIFIER.test(name)) return found;
    name = name.replace(MODIFIER, "");
  }
}

/** MySQL knows many options by their former name, too (slave_net_timeout). */
const currentWords = (name: string): string =>
  name.replaceAll("slave", "replica").replaceAll("master", "source");
