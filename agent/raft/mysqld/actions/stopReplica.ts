/**
 * Runs STOP REPLICA without waiting for the rest of a transaction that will never arrive.
 *
 * If the source died while sending a transaction, that transaction holds its locks for as long as the applier
 * runs, and a stopping applier waits a fixed 60 s for it. Killing the worker releases the locks immediately,
 * and the next source sends the whole transaction again (mysql.md, Half-received transactions).
 */
import { sleep } from "../../../runtime/sleep";
import {
  killMysqlConnection,
  QueryTimeoutError,
  type MysqlSession,
} from "../../../mysqld/connections/session";
import { APPLIER_WORKERS_QUERY } from "../../../mysqld/sql";

const KILL_AFTER_MS = 100;
const KILL_TIMEOUT_MS = 1_000;

/**
 * `killer` must be a different session from `session`. @throws the server's error, or the reason for an abort
 */
export async function stopReplicationThreads(session: MysqlSession, killer: MysqlSession): Promise<void> {
  const stopped = session.query("STOP REPLICA");
  const ended = stopped.then(
    () => true,
    () => true,
  );
  const late = (): Promise<boolean> => sleep(KILL_AFTER_MS).then(() => false);
  while (!(await Promise.race([ended, late()]))) await killWorkers(killer);
  await stopped;
}

/** A timeout on a busy machine is ignored, because the next call kills any remaining workers. */
async function killWorkers(killer: MysqlSession): Promise<void> {
  try {
    for (const { id } of await killer.query(APPLIER_WORKERS_QUERY, KILL_TIMEOUT_MS))
      await killMysqlConnection((sql) => killer.query(sql, KILL_TIMEOUT_MS), Number(id));
  } catch (error) {
    if (!(error instanceof QueryTimeoutError)) throw error;
  }
}
