/**
 * Sets SOURCE_DELAY on a delayed read replica.
 *
 * The applier is stopped but the receiver keeps running, because with both stopped CHANGE REPLICATION SOURCE
 * would purge the relay logs (mysql.md, Changing the source). The applier stops immediately, even during its
 * delay.
 */
import { readReplicaStatus } from "../../mysqld/server";
import type { SqlRow, MysqlSession } from "../../mysqld/connections/session";
import {
  buildChangeDefaultChannelSql,
  toSourceDelaySeconds,
  START_APPLIER_SQL,
  STOP_APPLIER_SQL,
} from "../../mysqld/sql";

/**
 * Rounds `delayMs` up to whole seconds. Does nothing if the receiver is stopped; the `follow` action then
 * sets the delay.
 */
export async function setReplicationDelay(
  session: MysqlSession,
  delayMs: number,
  knownStatus?: SqlRow,
): Promise<void> {
  const seconds = toSourceDelaySeconds(delayMs);
  const status = knownStatus ?? (await readReplicaStatus(session));
  if (status === undefined || Number(status["SQL_Delay"]) === seconds) return;
  if (status["Replica_IO_Running"] === "No") return;
  await session.query(STOP_APPLIER_SQL);
  try {
    await session.query(buildChangeDefaultChannelSql([`SOURCE_DELAY=${seconds}`]));
  } finally {
    await session.query(START_APPLIER_SQL);
  }
}
