/** Counts the errors of mysql2 pools without retries in a rolling restart, through real Services. */
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "vitest";
import { MYSQL_PORT } from "../../../../api/wire/agent";
import { SANDBOX_CONTROL_PLANE } from "../../../../sandbox/config";
import { spawnInNetns } from "../../../../sandbox/kube";
import { CHECKOUT_ROOT } from "../../../../scripts/lib/directories";
import { formatMaintenanceTable, MaintenanceTally } from "../../../bench/rollingRestart/tally";
import { connectWithCredentials, readApplicationCredentials } from "../../../kit/clients/access";
import { readServiceEndpoints, readServiceIp } from "../../../kit/cluster/read";
import { waitUntil } from "../../../kit/waits";
import { applyExampleOperation, waitForOperationSuccess } from "../../support/operations";
import { clusterTest, E2E_NAMESPACE, ensureHealthyCluster, SHOP_CLUSTER } from "../../support/sharedCluster";

const POOLS = join(CHECKOUT_ROOT, "test/bench/rollingRestart/mysql2Pools.ts");

clusterTest("a rolling restart stops no replica that still receives new connections", async () => {
  await ensureHealthyCluster();
  const credentials = await readApplicationCredentials(SHOP_CLUSTER);
  const { user, password, database } = credentials;
  const [primary = ""] = (await readServiceEndpoints(SHOP_CLUSTER, "primary")).addresses;
  const connection = await connectWithCredentials(credentials, primary, 10_000);
  await connection.query("CREATE TABLE IF NOT EXISTS requests (id INT AUTO_INCREMENT PRIMARY KEY)");
  await connection.end();
  const addresses = [
    `primary,${await readServiceIp(E2E_NAMESPACE, "shop-primary")},${MYSQL_PORT},write`,
    `replicas,${await readServiceIp(E2E_NAMESPACE, "shop-replicas")},${MYSQL_PORT},read`,
  ];
  const command = [process.execPath, "--import", "tsx", POOLS, "100", ...addresses];
  const env = { DB_username: user, DB_password: password, DB_database: database };
  const pools = spawnInNetns(SANDBOX_CONTROL_PLANE.netns, command, { cwd: CHECKOUT_ROOT, env });
  let tally = new MaintenanceTally("warm-up");
  if (pools.stdout)
    createInterface(pools.stdout).on("line", (line) => {
      tally.addLine("mysql2", line);
      if (line.startsWith("error")) console.log(new Date().toISOString(), line);
    });
  try {
    await waitUntil("the pools to warm up", () => (tally.pools.get("mysql2 replicas")?.succeeded ?? 0) > 300);
    tally = new MaintenanceTally("switchover");
    await applyExampleOperation("restart");
    await waitForOperationSuccess("shop-restart", 400_000);
  } finally {
    pools.kill("SIGKILL");
    console.log(formatMaintenanceTable([tally]));
  }
  const reads = tally.pools.get("mysql2 replicas");
  expect(reads?.succeeded).toBeGreaterThan(0);
  expect(reads?.errorCodes).not.toContain("ECONNREFUSED");
});
