/**
 * Switches semi-sync off on a server that led, before anything is applied there: its applier would wait
 * forever (mysql.md, Semi-sync).
 */
import type { VerbContext } from "./context";
import { isClosed } from "../../mysqld/gate";

/**
 * The statement waits for mysqld's receiver of acknowledgements, which wakes up once a second where no
 * replica sends any (plugin/semisync/semisync_source_socket_listener.h), and every reader of a global
 * variable waits with it. So it is not part of the fence: a pod that ends, and a member whose vote is needed,
 * would be a second late. A limit of a second would kill many primaries that have just handed over on a busy
 * machine.
 */
const SEMI_SYNC_OFF_MS = 5_000;

/**
 * Does nothing where it is off. If clients may write or wait there, they would get an OK, so mysqld is
 * killed, as by a fence: it comes back without what no replica acknowledged. @throws Error then. TimedOut.
 * Superseded.
 */
export async function disarm({ server, query, check }: VerbContext): Promise<void> {
  const [row] = await query("SELECT @@global.rpl_semi_sync_source_enabled semi");
  if (Number(row?.["semi"]) === 0) return;
  const closed = await isClosed(server, "disarm", { limitMs: SEMI_SYNC_OFF_MS });
  check();
  if (!closed) {
    await server.kill();
    throw new Error("somebody could write, or waited for an acknowledgement: mysqld was killed");
  }
  await server.session("disarm").query("SET GLOBAL rpl_semi_sync_source_enabled=OFF", SEMI_SYNC_OFF_MS);
  server.armedWith = -1;
  check();
}
