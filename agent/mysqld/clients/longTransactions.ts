/**
 * Finds the work that a switchover would interrupt: large uncommitted transactions, which clients would have
 * to repeat, and backup locks, whose loss makes a backup inconsistent without any error.
 */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import { buildInnodbAgeSql } from "../../../api/mysql/innodbTime";
import type { SqlRow } from "../connections/session";
import { selectClientSessions, parseProcesslistRow, countSessionsWaitingForAcks } from "./processlist";

/** Run this together with SHOW PROCESSLIST. */
export const OPEN_TRANSACTIONS_QUERY = `SELECT trx_mysql_thread_id id, trx_rows_modified changed,
  ${buildInnodbAgeSql("trx_started")} seconds FROM information_schema.innodb_trx`;

/** Finds the holders of FLUSH TABLES WITH READ LOCK and LOCK INSTANCE FOR BACKUP. */
export const BACKUP_LOCKS_QUERY = `SELECT t.processlist_id id FROM performance_schema.metadata_locks l
  JOIN performance_schema.threads t ON t.thread_id = l.owner_thread_id
  WHERE l.object_type IN ('GLOBAL', 'BACKUP LOCK') AND l.lock_type = 'SHARED' AND l.lock_status = 'GRANTED'`;

/**
 * A smaller transaction is quick to repeat and not worth waiting for. An idle session may never commit its
 * few rows.
 */
const MIN_CHANGED_ROWS = 10_000;
const LONG_STATEMENT_SECONDS = 3;
/** These statements report no changed rows. */
const DDL = /^\s*(\/\*.*?\*\/\s*)*(alter|create|optimize|repair|load)\b/is;

export interface LongTransactionSummary {
  /** A noun phrase for messages. */
  readonly description: string;
  /** A transaction is being sent to the replicas. It will finish and can no longer be rolled back. */
  readonly isCommitting: boolean;
}

export interface SessionActivityRows {
  readonly transactions: readonly SqlRow[];
  readonly locks: readonly SqlRow[];
  readonly processlist: readonly SqlRow[];
}

/**
 * Describes the longest one, or returns undefined if nothing is worth waiting for. `agentUsers` lists the
 * agents' accounts.
 */
export function summariseLongTransactions(
  { transactions, locks, processlist }: SessionActivityRows,
  agentUsers: readonly string[],
): LongTransactionSummary | undefined {
  const changes = new Map(transactions.map((row) => [Number(row["id"]), row]));
  const lockers = new Set(locks.map((row) => Number(row["id"])));
  const found = processlist.flatMap((row) => {
    const session = parseProcesslistRow(row);
    if (selectClientSessions([session], agentUsers).length === 0 || session.command === "Killed") return [];
    const { changed = 0, seconds = 0 } = changes.get(session.id) ?? {};
    const ranSeconds = session.command === "Query" ? Number(row["Time"]) : 0;
    const work = {
      ...session,
      changed: Number(changed),
      seconds: Math.max(Number(seconds), ranSeconds),
      locks: lockers.has(session.id),
    };
    const isLongRunning =
      ranSeconds >= LONG_STATEMENT_SECONDS && (work.changed > 0 || DDL.test(String(row["Info"])));
    return isLongRunning || work.changed >= MIN_CHANGED_ROWS || work.locks ? [work] : [];
  });
  const [first, ...others] = found.sort((a, b) => b.seconds - a.seconds);
  if (first === undefined) return undefined;
  const connection = `connection ${first.id} (${resolveSessionUser(first.user)} from ${first.host})`;
  const noun = first.changed === 1 ? "row" : "rows";
  const rows = first.changed > 0 ? ` with ${first.changed.toLocaleString("en-US")} ${noun} changed` : "";
  const what = first.locks
    ? `the backup lock of ${connection}`
    : `the transaction of ${connection}, running for ${first.seconds} s${rows}`;
  const isCommitting = countSessionsWaitingForAcks(found) > 0;
  return { description: others.length === 0 ? what : `${what}, and ${others.length} more`, isCommitting };
}
