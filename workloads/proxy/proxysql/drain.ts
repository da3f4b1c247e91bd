/** Gives ProxySQL's clients a limited time to disconnect. */
import { setTimeout as sleep } from "node:timers/promises";
import type { ProxyLogger } from "../driver";
import type { ProxysqlAdminConnection } from "./admin";

/** New clients keep arriving for a second or two, until every node has seen the Service change. */
const ENDPOINT_PROPAGATION_MS = 3_000;
const DRAIN_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 250;

const COUNT_CLIENTS =
  "SELECT Variable_Value AS n FROM stats_mysql_global WHERE Variable_Name='Client_Connections_connected'";

/**
 * Never throws: an unresponsive proxy has no clients to drain. The ports stay open, because `PROXYSQL PAUSE`
 * blocks the admin interface for seconds, during which the sidecar could not apply an election.
 */
export async function drainProxysql(
  admin: ProxysqlAdminConnection | undefined,
  log: ProxyLogger,
): Promise<void> {
  if (!admin) return;
  try {
    await sleep(ENDPOINT_PROPAGATION_MS);
    const endMs = performance.now() + DRAIN_TIMEOUT_MS;
    while (performance.now() < endMs && Number((await admin.query(COUNT_CLIENTS))[0]?.["n"] ?? 0) > 0)
      await sleep(POLL_INTERVAL_MS);
  } catch {
    log("stopped draining because ProxySQL is not responding");
  }
}
