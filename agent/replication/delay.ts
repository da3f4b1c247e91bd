/**
 * The applier's delay of a delayed learner (SOURCE_DELAY).
 *
 * Set with the applier stopped and the receiver running: with both stopped CHANGE would purge relay logs
 * (mysql.md, Changing the source). The applier stops at once, even during its delay.
 */
import { replicaStatus } from "../mysqld/server";
import type { Row, Session } from "../mysqld/session";
import { changeOwnChannel, delaySeconds, START_APPLIER, STOP_APPLIER } from "../mysqld/sql";

/**
 * Brings a running channel to `delayMs`, whole seconds. Does nothing where no receiver runs: `follow` sets it
 * then. `seen`: the channel's status, where it is known.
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
