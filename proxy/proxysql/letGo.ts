/** Gives ProxySQL's clients a limited time to disconnect. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Log } from "../front";
import type { Admin } from "./admin";

/** New clients keep arriving for a second or two, until every node has seen the Service change. */
const FOLLOW_MS = 3_000;
const LIMIT_MS = 10_000;
const LOOK_MS = 250;

const CONNECTED =
  "SELECT Variable_Value AS n FROM stats_mysql_global WHERE Variable_Name='Client_Connections_connected'";

/** Never throws: an unresponsive proxy has no clients to drain. */
export async function letGo(admin: Admin | undefined, log: Log): Promise<void> {
  if (!admin) return;
  try {
    await sleep(FOLLOW_MS);
    // Stop accepting new connections.
    await admin.tell(["PROXYSQL PAUSE"]);
    const endMs = performance.now() + LIMIT_MS;
    while (performance.now() < endMs && Number((await admin.ask(CONNECTED))[0]?.["n"] ?? 0) > 0)
      await sleep(LOOK_MS);
  } catch {
    log("stopped draining because ProxySQL is not responding");
  }
}
