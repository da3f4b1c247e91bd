/**
 * Runs STOP REPLICA without waiting for the rest of a transaction that will never arrive.
 *
 * If the source died while sending a transaction, that transaction holds its locks for as long as the applier
 * runs, and a stopping applier waits a fixed 60 s for it. Killing the worker releases the locks immediately,
 * and the next source sends the whole transaction again (mysql.md, Half-received transactions).
 */
import { sleep } from "../../sleep";
import { killOther, TimedOut, type Session } from "../../mysqld/session";
import { APPLIER_WORKERS } from "../../mysqld/sql";

const PATIENCE_MS = 100;
const KILL_LIMIT_MS = 1_000;

/**
 * `killer` must be a different session from `session`. @throws the server's error, or the reason for an abort
 */
export async function stopReplica(session: Session, killer: Session): Promise<void> {
  const stopped = session.query("STOP REPLICA");
  const ended = stopped.then(
    () => true,
    () => true,
  );
  const late = (): Promise<boolean> => sleep(PATIENCE_MS).then(() => false);
  while (!(await Promise.race([ended, late()]))) await killWorkers(killer);
  await stopped;
}

/** A timeout on a busy machine is ignored, because the next call kills any remaining workers. */
async function killWorkers(killer: Session): Promise<void> {
  try {
    for (const { id } of await killer.query(APPLIER_WORKERS, KILL_LIMIT_MS))
      await killOther((sql) => killer.query(sql, KILL_LIMIT_MS), Number(id));
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
  }
}
