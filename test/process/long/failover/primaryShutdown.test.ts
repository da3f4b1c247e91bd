/**
 * Tests termination of the primary's pod, and an external shutdown of its mysqld by `kill`, SHUTDOWN or the
 * node's service manager.
 */
import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LoopbackCluster } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

let cluster: LoopbackCluster;
beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 21 });
});
afterAll(() => cluster.close());

test("a writable mysqld that starts shutting down is killed, and the cluster fails over", async () => {
  await initialiseCluster(cluster);
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const pid = await primary.mysqldPid();
  process.kill(pid, "SIGTERM");
  const next = await cluster.waitForPrimary({ above: term });
  expect(next.name).not.toBe(primary.name);
  // A shutdown takes at least 0.7 s and returns OK for commits that are still waiting at 0.66 s (mysql.md,
  // Waiting commits).
  const log = await readFile(primary.logFile, "utf8");
  expect(log).toContain("is shutting down while it is the primary; killing it");
  expect(log).toMatch(new RegExp(`mysqld ${pid} exited: (SIGKILL|dying)`));
});

test("a terminating former primary forwards late clients to the new primary", async () => {
  const primary = await cluster.waitForPrimary();
  const { term } = await primary.status();
  const exited = primary.terminate();
  let servedBy: string | undefined;
  await waitUntil("the new primary to respond at the terminating pod's address", async () => {
    const connection = await primary.connect();
    try {
      const [rows] = await connection.query("SELECT @@report_host AS host, @@read_only AS closed");
      const [{ host, closed }] = rows as [{ host: string; closed: number }];
      servedBy = host;
      return host !== primary.host && closed === 0;
    } finally {
      connection.destroy();
    }
  });
  await exited;
  const next = await cluster.waitForPrimary({ above: term, ready: 2 });
  expect(servedBy).toBe(next.host);
});
