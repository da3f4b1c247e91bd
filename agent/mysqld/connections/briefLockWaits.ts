/** Keeps the agent's DDL from holding up clients. */
import type { MysqlSession } from "./session";

type Session = Pick<MysqlSession, "query" | "batch">;

/** Clients queue behind a statement that waits for a metadata lock. This is the shortest wait that MySQL offers. */
const LIMIT_LOCK_WAITS_SQL = "SET SESSION lock_wait_timeout=1, innodb_lock_wait_timeout=1";

/** Returns a view of the session whose statements wait only briefly for locks. */
export function limitLockWaits(session: Session): Session {
  const batch: Session["batch"] = async (statements, limitMs) =>
    (await session.batch([LIMIT_LOCK_WAITS_SQL, ...statements], limitMs)).slice(1);
  return { batch, query: async (sql, limitMs) => (await batch([sql], limitMs))[0] ?? [] };
}
