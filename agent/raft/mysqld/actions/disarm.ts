/**
 * Disables the semi-sync source on a former primary before it applies anything, because its applier would
 * otherwise wait forever (mysql.md, Semi-sync).
 */
import type { MysqldActionContext } from "./context";
import { wakeAckThreadDuring } from "../ackThread";
import { isMysqldFenced } from "../../../mysqld/clients/gate";

/**
 * If mysqld's acknowledgement thread cannot be woken, the statement takes up to a second and blocks every read
 * of a global variable meanwhile. It is therefore not part of the fence, where it could delay a pod's
 * termination or a needed vote. A one-second timeout would often kill a former primary on a busy machine.
 */
const SEMI_SYNC_OFF_MS = 5_000;

/**
 * Does nothing if semi-sync is off. If clients can write or commits are waiting, disabling it would confirm
 * them, so mysqld is killed instead and restarts without the unacknowledged transactions.
 * @throws Error if mysqld was killed; QueryTimeoutError; ActionSupersededError
 */
export async function disableSemiSyncSource({
  server,
  query,
  throwIfSuperseded,
}: MysqldActionContext): Promise<void> {
  const [row] = await query("SELECT @@global.rpl_semi_sync_source_enabled semi");
  if (Number(row?.["semi"]) === 0) return;
  const closed = await isMysqldFenced(server, "disarm", { limitMs: SEMI_SYNC_OFF_MS });
  throwIfSuperseded();
  if (!closed) {
    await server.kill();
    throw new Error(
      "mysqld was killed because it was still writable or had commits waiting for acknowledgement",
    );
  }
  await wakeAckThreadDuring(
    server.runningPid,
    server.session("disarm").query("SET GLOBAL rpl_semi_sync_source_enabled=OFF", SEMI_SYNC_OFF_MS),
  );
  server.requiredAcks = -1;
  throwIfSuperseded();
}
