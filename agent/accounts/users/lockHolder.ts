/** Finds the session that most probably blocked one of the agent's statements, after that statement has given up. */
import { resolveSessionUser } from "../../../api/mysql/binlogAccount";
import { quoteStringList } from "../../../api/mysql/quote";
import type { MysqlSession } from "../../mysqld/connections/session";

const QUERY_TIMEOUT_MS = 10_000;

export interface LockHolder {
  readonly id: number;
  readonly user: string;
  readonly host: string;
  /** Such as "the table shop.orders". */
  readonly object: string;
  /** Stays the same until the session releases the lock. */
  readonly lockId: string;
}

/**
 * Prefers a lock on the whole server, and then the oldest transaction. Returns undefined if the lock has been
 * released, belongs to a prepared XA transaction, or is not instrumented.
 * @throws the server's error
 */
export async function findLockHolder(
  session: Pick<MysqlSession, "query">,
  databases: readonly string[],
): Promise<LockHolder | undefined> {
  const [row] = await session.query(
    `SELECT t.processlist_id id, t.processlist_user user, t.processlist_host host, m.object_schema db, m.object_name name,
      CONCAT_WS(' ', m.owner_thread_id, m.owner_event_id, m.object_instance_begin) lockId
    FROM performance_schema.metadata_locks m JOIN performance_schema.threads t ON t.thread_id = m.owner_thread_id
      LEFT JOIN information_schema.innodb_trx x ON x.trx_mysql_thread_id = t.processlist_id
    WHERE m.lock_status = 'GRANTED' AND t.processlist_user IS NOT NULL AND t.processlist_id <> CONNECTION_ID()
      AND (m.object_type IN ('GLOBAL', 'BACKUP LOCK') AND m.lock_type = 'SHARED' OR m.object_schema IN (${quoteStringList(databases)}))
    ORDER BY m.object_schema IS NOT NULL, m.lock_type IN ('SHARED_READ', 'SHARED_WRITE', 'INTENTION_EXCLUSIVE'),
      x.trx_started IS NULL, x.trx_started, t.processlist_time DESC, m.object_name IS NULL, lockId LIMIT 1`,
    QUERY_TIMEOUT_MS,
  );
  if (row === undefined) return undefined;
  const { id, user, host, db, name, lockId } = row;
  const object =
    db === null ? "the whole server" : name === null ? String(db) : `${String(db)}.${String(name)}`;
  return {
    id: Number(id),
    user: resolveSessionUser(String(user)),
    host: String(host),
    object,
    lockId: String(lockId),
  };
}

/** `cluster` is the name for the command that ends the session. */
export function describeLockWait(
  description: string,
  holder: LockHolder | undefined,
  cluster = "CLUSTER",
): string {
  const wait = `A change (${description}) waits for a lock`;
  if (!holder)
    return `${wait} that another session or a prepared XA transaction holds, and is retried. To list the sessions, run: kubectl porpoise sessions ${cluster}`;
  const { id, user, host, object } = holder;
  return `${wait} on ${object} that session ${id} (${user}@${host}) holds, and is made when that session releases it. To end the session, run: kubectl porpoise kill ${cluster} --id=${id}`;
}
