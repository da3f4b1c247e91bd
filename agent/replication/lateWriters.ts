/** A former primary rejects even readers for as long as the nodes' proxies may still route writers to it. */
import type { MysqldServer } from "../mysqld/server";
import { sleep } from "../sleep";

/**
 * A node's proxy that is not overloaded applies a Service change within this time (agent/publish/kubeTarget.ts).
 */
const QUIET_MS = 1_500;
const POLL_MS = 250;
const ABORTED_CONNECTS_QUERY = "SHOW GLOBAL STATUS LIKE 'Aborted_connects'";

/**
 * Call this once the new primary is known. Resolves when no login has been rejected for QUIET_MS, or at the
 * latest after `lateMs`. Never rejects.
 */
export async function waitUntilWritersAreRerouted(
  server: Pick<MysqldServer, "lateMs" | "session">,
): Promise<void> {
  let last = { refused: NaN, since: 0 };
  while (server.lateMs > 0) {
    const row = await server
      .session("observe") // Reuse an open session, because writers are waiting for the new primary.
      .row(ABORTED_CONNECTS_QUERY, QUIET_MS)
      .catch(() => undefined);
    const [refused, now] = [Number(row?.["Value"]), performance.now()];
    if (refused !== last.refused) last = { refused, since: now };
    if (now - last.since >= QUIET_MS) return;
    await sleep(Math.min(POLL_MS, server.lateMs));
  }
}
