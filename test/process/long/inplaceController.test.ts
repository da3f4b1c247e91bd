/**
 * Tests an in-place restore driven by the controller against real members, from the MySQLRestore to its
 * conclusion. Only Kubernetes is simulated: it stores the objects and runs the Job.
 */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ANNOTATION } from "../../../api/kinds/labels";
import { sample } from "../../../testkit/controller/fakes";
import { PlayedRestores } from "../../../testkit/controller/playedRestores";
import { backupConfig, restoreConfig, startJob } from "../../../testkit/process/backupJob";
import { Cluster, type Instance } from "../../../testkit/process/cluster";
import { controllerAgents } from "../../../testkit/process/controllerAgents";
import { PATIENT } from "../../../testkit/process/options";
import { sleep, waitUntil } from "../../../testkit/waits";
import { prepareTable } from "../writers";

/** Shorter than the test timeout, so that a failure reports what it was waiting for. */
const PATIENCE_MS = 570_000;

let cluster: Cluster;
let w: PlayedRestores;
let path = "";
const store = () => ({ kind: "directory", path: join(cluster.directory, "store") }) as const;

/** Looks up the primary each time, because it may change on a busy machine. */
async function write(sql: string): Promise<void> {
  const app = await (await cluster.settled({ limitMs: 300_000 })).connect();
  await app.query(sql);
  app.destroy();
}

beforeAll(async () => {
  cluster = await Cluster.start({ net: 193, template: true, ...PATIENT });
  const primary = await cluster.settled({ limitMs: 300_000 });
  await cluster.putIntent({ initialised: true });
  await prepareTable(cluster); // Also waits for the application account.
  await write("CREATE TABLE app.sales (id INT PRIMARY KEY)");
  await write("INSERT INTO app.sales VALUES (1), (2), (3)");
  const config = backupConfig(cluster, primary, { store: store(), uid: "11111111" });
  ({ path } = config);
  expect((await startJob(cluster.directory, "backup", config).ended).code).toBe(0);
  await write("INSERT INTO app.sales VALUES (4), (5)");
  await write("DELETE FROM app.sales WHERE id < 4");
  w = new PlayedRestores();
  w.ports = { ...w.ports, agents: controllerAgents(cluster) };
  const spec = {
    failover: { heartbeat: "200ms", electionTimeout: "4s" },
    backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] },
  };
  const made = sample(spec, { creationTimestamp: new Date().toISOString() });
  const { clusterId } = cluster.intent;
  const known = { [ANNOTATION.clusterId]: clusterId, [ANNOTATION.initialised]: "true" };
  const annotations = { ...made.metadata.annotations, ...known };
  w.kube.put({ ...made, metadata: { ...made.metadata, annotations } });
  await run();
  w.kubernetes();
});
afterAll(() => cluster.close());

async function run(): Promise<void> {
  w.nowMs = Date.now() - 1_000; // Each reconcile advances the clock by a second.
  await w.run().catch((error: unknown) => console.log(`reconcile failed: ${String(error)}`));
}

/** Runs each Job on the volume that its pod would mount. */
async function runJobs(): Promise<void> {
  w.startJobs();
  for (const job of w.jobs()) {
    const { instance = "" } = w.stored("back").status ?? {};
    const data = join(cluster.instance(instance).directory, "data");
    const config = restoreConfig(cluster, { ...w.configOf(job), store: store(), data });
    const { code, result } = await startJob(cluster.directory, "restore", config).ended;
    w.end(job.metadata.name, result, code ?? 1);
  }
}

async function reaches(phase: string): Promise<void> {
  const until = Date.now() + PATIENCE_MS;
  let told = "";
  while (w.stored("back").status?.phase !== phase) {
    if (Date.now() > until || /^Failed/.test(told))
      throw new Error(
        [`the restore did not reach phase ${phase}: ${told}`, ...(await cluster.logTails(30))].join("\n"),
      );
    await run();
    if (w.told("back") !== told) console.log((told = w.told("back")));
    await runJobs();
    await sleep(500);
  }
}

const rowsOf = async (instance: Instance): Promise<string> =>
  (await instance.sql("SELECT id FROM app.sales ORDER BY id")).map(({ id }) => String(id)).join();

/** Returns each member's rows once all members are ready. */
async function rows(): Promise<string[]> {
  const isWhole = async (): Promise<boolean> => {
    await run(); // Instructs the other members to clone the restored data.
    const all = await Promise.all(cluster.instances.map((each) => each.status().catch(() => undefined)));
    return all.every((status) => status?.ready);
  };
  await waitUntil("every member to follow", isWhole, PATIENCE_MS);
  return Promise.all(cluster.instances.map(rowsOf));
}

test("a MySQLRestore results in a primary that serves the restored rows", async () => {
  w.restore("back", { path });
  await reaches("AwaitingConclusion");
  const { instance = "" } = w.stored("back").status ?? {};
  expect(await rowsOf(cluster.instance(instance))).toBe("1,2,3");
});

test("the other members clone the restored data", async () => {
  expect(await rows()).toEqual(["1,2,3", "1,2,3", "1,2,3"]);
});

test("conclude: revert moves the MySQLRestore to Reverted", async () => {
  w.changeRestore("back", { conclude: "revert" });
  await reaches("Reverted");
});

test("every member has the previous rows after the revert", async () => {
  expect(await rows()).toEqual(["4,5", "4,5", "4,5"]);
});
