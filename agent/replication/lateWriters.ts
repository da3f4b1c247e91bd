/** How long a former primary keeps readers out: the nodes' proxies may still lead writers to it. */
import type { Server } from "../mysqld/server";
import { sleep } from "../sleep";

/** A node's proxy that is not overloaded follows a Service within it (agent/publish/kube.ts). */
const QUIET_MS = 1_500;
const LOOK_MS = 250;
const REFUSED = "SHOW GLOBAL STATUS LIKE 'Aborted_connects'";

/**
 * From when it knows its successor: until nobody has been refused for a while, and for `lateMs` at most.
 * Never rejects.
 */
export async function untilNobodyComes(server: Pick<Server, "lateMs" | "session">): Promise<void> {
  let last = { refused: NaN, since: 0 };
  while (server.lateMs > 0) {
    const row = await server
      .session("observe") // It is open: writers wait for the successor just now.
      .row(REFUSED, QUIET_MS)
      .catch(() => undefined);
    const [refused, now] = [Number(row?.["Value"]), performance.now()];
    if (refused !== last.refused) last = { refused, since: now };
    if (now - last.since >= QUIET_MS) return;
    await sleep(Math.min(LOOK_MS, server.lateMs));
  }
}
