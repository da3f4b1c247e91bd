/**
 * Sets SOURCE_DELAY on a delayed read replica.
 *
 * The applier is stopped but the receiver keeps running, because with both stopped CHANGE REPLICATION SOURCE
 * would purge the relay logs (mysql.md, Changing the source). The applier stops immediately, even during its
 * delay.
 */
import { replicaStatus } from "../mysqld/server";
import type { Row, Session } from "../mysqld/session";
import { changeOwnChannel, delaySeconds, START_APPLIER, STOP_APPLIER } from "../mysqld/sql";

/**
 * Rounds `delayMs` up to whole seconds. Does nothing if the receiver is stopped; the `follow` action then
 * sets the delay.
 */
export async function setDelay(session: Session, delayMs: number, seen?: Row): Promise<void> {
  const seconds = delaySeconds(delayMs);
  const status = seen ?? (await replicaStatus(session));
  if (status === undefined || Number(status["SQL_Delay"]) === seconds) return;
  if (status["Replica_IO_Running"] === "No") return;
  await session.query(STOP_APPLIER);
  try {
    await session.query(changeOwnChannel([`SOURCE_DELAY=${seconds}`]));
  } finally {
    await session.query(START_APPLIER);
  }
}
