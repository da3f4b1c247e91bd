/**
 * Finds the cause of replication lag for the status: a client's lock that blocks the applier, or a table
 * without a key that the applier has to scan. The queries run only while the replica lags, and need the
 * Performance Schema.
 */
import { resolveSessionUser } from "../../api/mysql/binlogAccount";
import { buildInnodbAgeSql } from "../../api/mysql/innodbTime";
import { getErrorMessage } from "../../utils/errorMessage";
import type { MysqldServer } from "../mysqld/server";
import type { SqlRow } from "../mysqld/connections/session";
import { APPLIER_WORKER_THREADS } from "../mysqld/sql";

/** A lag of a second or two is normal under load. */
const MIN_LAG_MS = 5_000;
const CHECK_INTERVAL_MS = 10_000;
const QUERY_TIMEOUT_MS = 2_000;

const TRANSACTION_START = `UNIX_TIMESTAMP() - ${buildInnodbAgeSql("x.trx_started")}`;
const WORKERS = `SELECT thread_id FROM ${APPLIER_WORKER_THREADS}`;

/**
 * Selects a metadata lock that a worker is waiting for, and its oldest holder. An open transaction holds such
 * a lock until it ends.
 */
const TABLE_LOCK = `SELECT CONCAT_WS('.', w.object_schema, w.object_name) name, w.object_type type,
    t.processlist_id id, t.processlist_user user, ${TRANSACTION_START} since
  FROM performance_schema.metadata_locks w
  JOIN performance_schema.metadata_locks g ON g.lock_status = 'GRANTED' AND g.object_type = w.object_type
    AND g.object_schema <=> w.object_schema AND g.object_name <=> w.object_name AND g.owner_thread_id <> w.owner_thread_id
  JOIN performance_schema.threads t ON t.thread_id = g.owner_thread_id AND t.thread_id NOT IN (${WORKERS})
  LEFT JOIN information_schema.innodb_trx x ON x.trx_mysql_thread_id = t.processlist_id
  WHERE w.lock_status = 'PENDING' AND w.owner_thread_id IN (${WORKERS})
  ORDER BY x.trx_started IS NULL, x.trx_started, t.processlist_id LIMIT 1`;

/**
 * The equivalent for row locks. Scanning millions of locks stalls mysqld, so this does it only while a
 * transaction is waiting.
 */
const ROW_LOCK = `SELECT CONCAT_WS('.', l.object_schema, l.object_name) name, 'ROWS' type,
    t.processlist_id id, t.processlist_user user, ${TRANSACTION_START} since
  FROM performance_schema.data_lock_waits w
  JOIN performance_schema.data_locks l ON l.engine_lock_id = w.blocking_engine_lock_id
  JOIN performance_schema.threads t ON t.thread_id = w.blocking_thread_id AND t.thread_id NOT IN (${WORKERS})
  LEFT JOIN information_schema.innodb_trx x ON x.trx_mysql_thread_id = t.processlist_id
  WHERE EXISTS (SELECT 1 FROM information_schema.innodb_trx WHERE trx_state = 'LOCK WAIT')
    AND w.requesting_thread_id IN (${WORKERS}) LIMIT 1`;

/** Selects a table that a worker is changing and that has no unique key. */
const NO_KEY = `SELECT CONCAT_WS('.', g.object_schema, g.object_name) name FROM performance_schema.metadata_locks g
  WHERE g.object_type = 'TABLE' AND g.lock_type = 'SHARED_WRITE' AND g.lock_status = 'GRANTED'
    AND g.owner_thread_id IN (${WORKERS}) AND NOT EXISTS (SELECT 1 FROM information_schema.statistics s
      WHERE s.table_schema = g.object_schema AND s.table_name = g.object_name AND s.non_unique = 0) LIMIT 1`;

export const LAG_CAUSE_QUERIES = [TABLE_LOCK, ROW_LOCK, NO_KEY] as const;

/** Returns text that follows the member's name, or undefined if no cause was found. */
export function describeLagCause(results: readonly (readonly SqlRow[])[]): string | undefined {
  const lock = findLock(results);
  if (lock) return describeLockWait(lock);
  const found = results[2]?.[0];
  return (
    found &&
    `is scanning table ${String(found["name"])} to apply row changes, because the table has no primary key`
  );
}

const findLock = ([table, rows]: readonly (readonly SqlRow[])[]): SqlRow | undefined =>
  table?.[0] ?? rows?.[0];

function describeLockWait({ name, type, id, user, since }: SqlRow): string {
  const lock = { TABLE: `a lock on table ${String(name)}`, ROWS: `row locks in ${String(name)}` }[
    String(type)
  ];
  const holder = describeLockHolder({ id, user, since });
  return `is waiting for ${lock ?? "a lock"} held by ${holder}`;
}

/** `since` is the start of the holder's transaction, in Unix seconds. */
export function describeLockHolder({ id, user, since }: SqlRow): string {
  const from =
    since === null || since === undefined ? "" : `, in a transaction since ${formatUtcTime(Number(since))}`;
  return `connection ${String(id)} (user ${resolveSessionUser(String(user))}${from})`;
}

const formatUtcTime = (seconds: number): string =>
  `${new Date(seconds * 1_000).toISOString().slice(11, 16)}Z`;

export class LagCauseDetector {
  private checkedAt = -Infinity;
  private busy = false;
  private cause: string | undefined;
  private lockHolderId: number | undefined;
  private foundLock = false;

  /** `sessionSetup` is run before the queries, in the same session. */
  constructor(
    private readonly server: MysqldServer,
    private readonly sessionSetup: readonly string[] = [],
  ) {}

  /** Whether the last cause is a client's lock, which a promotion would end. */
  get waitsForLock(): boolean {
    return this.cause !== undefined && this.foundLock;
  }

  /** The connection that holds that lock. */
  get blockerId(): number | undefined {
    return this.waitsForLock ? this.lockHolderId : undefined;
  }

  /**
   * Returns the last cause found and refreshes it in the background. `lagMs` is undefined on a primary, and
   * `delayMs` is the configured replication delay.
   */
  getCause(lagMs: number | undefined, delayMs: number): string | undefined {
    if (lagMs === undefined || lagMs < MIN_LAG_MS || delayMs > 0) {
      this.cause = undefined;
      return undefined;
    }
    const now = performance.now();
    if (now - this.checkedAt >= CHECK_INTERVAL_MS && !this.busy) {
      this.checkedAt = now;
      this.busy = true;
      void this.check().finally(() => (this.busy = false));
    }
    return this.cause;
  }

  private async check(): Promise<void> {
    try {
      const statements = [...this.sessionSetup, ...LAG_CAUSE_QUERIES];
      const allResults = await this.server.session("look").batch(statements, QUERY_TIMEOUT_MS);
      const results = allResults.slice(this.sessionSetup.length);
      this.cause = describeLagCause(results);
      const lock = findLock(results);
      this.foundLock = lock !== undefined;
      this.lockHolderId = Number(lock?.["id"]) || undefined; // A background thread has no ID.
    } catch (error) {
      this.server.options.log("failed to determine the cause of the replication lag", {
        error: getErrorMessage(error),
      });
    }
  }
}
