/**
 * Tests the alerts for slow and for frozen replicas. A slow transfer is not a stall, however long it takes
 * (docs/adr/0009). With frozen replicas the primary steps down within seconds, so the cluster has no waiting
 * commits and accepts no writes.
 */
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, test } from "vitest";
import { createExporterAccount, startMetricsPod } from "../../../kit/monitoring/processes";
import { AlertTestHarness } from "../../../kit/monitoring/alertHarness";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { sleep, waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

const SLOW_MS = 240_000;
const SETUP_MS = 600_000;
/** Must be shorter than the ten seconds without progress after which the primary steps down. */
const FREEZE_INTERVAL_MS = 4_000;
/** What the replica receives between two freezes. CPU time would not do, because any thread may use it. */
const BYTES_PER_SLICE = 4 * 2 ** 20;

let cluster: LoopbackCluster;
let harness: AlertTestHarness;
/** Process IDs of the frozen mysqld processes. */
let frozen: readonly number[] = [];

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 59, intentLimitMs: SLOW_MS });
  await initialiseCluster(cluster, SLOW_MS);
  await createExporterAccount(cluster);
  harness = await AlertTestHarness.start(29_221, async (processes) => [
    new URL((await startMetricsPod(processes, cluster, 29_224)).url).host,
  ]);
}, SETUP_MS);
afterAll(async () => {
  await thaw();
  await harness?.close();
  await cluster?.close();
}, SETUP_MS);

async function freezeReplicas(primary: LoopbackInstance): Promise<void> {
  const replicas = cluster.instances.filter((each) => each !== primary);
  frozen = await Promise.all(replicas.map((each) => each.mysqldPid()));
  for (const pid of frozen) process.kill(pid, "SIGSTOP");
}

async function thaw(): Promise<void> {
  const pids = frozen;
  frozen = [];
  for (const pid of pids) process.kill(pid, "SIGCONT");
}

const readWrittenBytes = (pid: number): number =>
  Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]);

/** Lets one replica write a little of its relay log now and then, as on an overloaded machine. */
async function starve(): Promise<void> {
  for (let [pid] = frozen; pid !== undefined; [pid] = frozen) {
    const target = readWrittenBytes(pid) + BYTES_PER_SLICE;
    process.kill(pid, "SIGCONT");
    while (frozen.includes(pid) && readWrittenBytes(pid) < target) await sleep(1);
    if (frozen.includes(pid)) process.kill(pid, "SIGSTOP");
    await sleep(FREEZE_INTERVAL_MS);
  }
}

/** 400 MB in one commit. */
const LOAD = `INSERT INTO app.big (v) WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4000)
  SELECT /*+ SET_VAR(cte_max_recursion_depth = 4000) */ REPEAT('x', 100000) FROM n`;

test("PorpoiseCommitsWait fires while replicas receive a large commit slowly", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  await primary.sql("CREATE TABLE app.big (id INT AUTO_INCREMENT PRIMARY KEY, v MEDIUMTEXT)");
  const client = await connectAsApplication(primary.host, SLOW_MS);
  let load: Promise<unknown> = Promise.resolve();
  const isAwaitingAck = async (): Promise<boolean> =>
    (await primary.sql("SHOW PROCESSLIST")).some(
      (row) => row["Id"] === client.threadId && /semi-sync ACK/.test(String(row["State"])),
    );
  await harness.expectFiresAndResolves("PorpoiseCommitsWait", {
    async inject() {
      load = client.query(LOAD);
      load.catch(() => undefined); // The promise is awaited at the end of the test.
      await waitUntil("its commit waits", isAwaitingAck, SLOW_MS);
      await freezeReplicas(primary);
      void starve();
      return Date.now();
    },
    revert: thaw,
    limitMs: SLOW_MS,
  });
  // The commit succeeds because it was not treated as a stall.
  await load.catch(async (cause: unknown) => {
    throw new Error(["the commit failed", ...(await cluster.logTails(100))].join("\n"), { cause });
  });
  client.destroy();
});

test("PorpoiseNobodyWrites fires when all replicas are frozen", async () => {
  const primary = await cluster.waitForPrimary({ limitMs: SLOW_MS });
  await harness.expectFiresAndResolves("PorpoiseNobodyWrites", {
    inject: () => freezeReplicas(primary),
    revert: thaw,
  });
  await cluster.waitForPrimary({ limitMs: SLOW_MS });
});
