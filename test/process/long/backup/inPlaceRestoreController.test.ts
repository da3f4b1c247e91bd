/**
 * Tests an in-place restore driven by the controller against real members, from the MySQLRestore to its
 * conclusion. Only Kubernetes is simulated: it stores the objects and runs the Job.
 */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { buildSampleCluster } from "../../../kit/controller/fakes";
import { RestoreTestHarness } from "../../../kit/controller/restoreHarness";
import {
  prepareBackupJobConfig,
  prepareRestoreJobConfig,
  startBackupJobProcess,
} from "../../../kit/process/backupJob";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { createLoopbackAgentClient } from "../../../kit/process/controllerAgents";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { sleep, waitUntil } from "../../../kit/waits";
import { createWriterTable } from "../../writers";

/** Shorter than the test timeout, so that a failure reports what it was waiting for. */
const TIMEOUT_MS = 570_000;

let cluster: LoopbackCluster;
let harness: RestoreTestHarness;
let path = "";
const store = () => ({ kind: "directory", path: join(cluster.directory, "store") }) as const;

/** Looks up the primary each time, because it may change on a busy machine. */
async function write(sql: string): Promise<void> {
  const app = await (await cluster.waitForPrimary({ limitMs: 300_000 })).connect();
  await app.query(sql);
  app.destroy();
}

beforeAll(async () => {
  cluster = await LoopbackCluster.start({ net: 193, template: true, ...RELAXED_FAILOVER_TIMING });
  const primary = await cluster.waitForPrimary({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await createWriterTable(cluster); // Also waits for the application account.
  await write("CREATE TABLE app.sales (id INT PRIMARY KEY)");
  await write("INSERT INTO app.sales VALUES (1), (2), (3)");
  const config = prepareBackupJobConfig(cluster, primary, { store: store(), uid: "11111111" });
  ({ path } = config);
  expect((await startBackupJobProcess(cluster.directory, "backup", config).ended).code).toBe(0);
  await write("INSERT INTO app.sales VALUES (4), (5)");
  await write("DELETE FROM app.sales WHERE id < 4");
  harness = new RestoreTestHarness();
  harness.ports = { ...harness.ports, agents: createLoopbackAgentClient(cluster) };
  const spec = {
    failover: { heartbeat: "200ms", electionTimeout: "4s" },
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  };
  const made = buildSampleCluster(spec, { creationTimestamp: new Date().toISOString() });
  const { clusterId } = cluster.intent;
  const known = { [ANNOTATION.clusterId]: clusterId, [ANNOTATION.initialised]: "true" };
  const annotations = { ...made.metadata.annotations, ...known };
  harness.kube.put({ ...made, metadata: { ...made.metadata, annotations } });
  await reconcile();
  harness.syncStatefulSets();
});
afterAll(() => cluster.close());

async function reconcile(): Promise<void> {
  harness.nowMs = Date.now() - 1_000; // Each reconcile advances the clock by a second.
  await harness.run().catch((error: unknown) => console.log(`reconcile failed: ${String(error)}`));
}

/** Runs each Job on the volume that its pod would mount. */
async function runJobs(): Promise<void> {
  harness.startJobs();
  for (const job of harness.jobs()) {
    const { instance = "" } = harness.getRestore("back").status ?? {};
    const data = join(cluster.instance(instance).directory, "data");
    const config = prepareRestoreJobConfig(cluster, { ...harness.getJobConfig(job), store: store(), data });
    const { code, result } = await startBackupJobProcess(cluster.directory, "restore", config).ended;
    harness.finishJob(job.metadata.name, result, code ?? 1);
  }
}

async function waitForPhase(phase: string): Promise<void> {
  const until = Date.now() + TIMEOUT_MS;
  let statusText = "";
  while (harness.getRestore("back").status?.phase !== phase) {
    if (Date.now() > until || /^Failed/.test(statusText))
      throw new Error(
        [`the restore did not reach phase ${phase}: ${statusText}`, ...(await cluster.logTails(30))].join(
          "\n",
        ),
      );
    await reconcile();
    if (harness.describeRestore("back") !== statusText)
      console.log((statusText = harness.describeRestore("back")));
    await runJobs();
    await sleep(500);
  }
}

const readRowIds = async (instance: LoopbackInstance): Promise<string> =>
  (await instance.sql("SELECT id FROM app.sales ORDER BY id")).map(({ id }) => String(id)).join();

/** Returns each member's rows once all members are ready. */
async function rows(): Promise<string[]> {
  const areAllReady = async (): Promise<boolean> => {
    await reconcile(); // Instructs the other members to clone the restored data.
    const all = await Promise.all(cluster.instances.map((each) => each.status().catch(() => undefined)));
    return all.every((status) => status?.ready);
  };
  await waitUntil("every member to follow", areAllReady, TIMEOUT_MS);
  return Promise.all(cluster.instances.map(readRowIds));
}

test("a MySQLRestore results in a primary that serves the restored rows", async () => {
  harness.createRestore("back", { path });
  await waitForPhase("AwaitingConclusion");
  const { instance = "" } = harness.getRestore("back").status ?? {};
  expect(await readRowIds(cluster.instance(instance))).toBe("1,2,3");
});

test("the other members clone the restored data", async () => {
  expect(await rows()).toEqual(["1,2,3", "1,2,3", "1,2,3"]);
});

test("conclude: revert moves the MySQLRestore to Reverted", async () => {
  harness.changeRestore("back", { conclude: "revert" });
  await waitForPhase("Reverted");
});

test("every member has the previous rows after the revert", async () => {
  expect(await rows()).toEqual(["4,5", "4,5", "4,5"]);
});
