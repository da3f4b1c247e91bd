/**
 * The upgrade operation from 8.0 to 8.4, decided by the real controller on three real instances: a refusal, a
 * rollback after a replica's data were converted, and a success. Only Kubernetes is simulated. It runs with
 * `MYSQL=8.0`.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { Pod } from "../../../../lib/kube/objects";
import { buildSamplePrimarySlice, buildSampleCluster } from "../../../kit/controller/fakes";
import { OperationTestHarness } from "../../../kit/controller/operationHarness";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { createLoopbackAgentClient } from "../../../kit/process/controllerAgents";
import { prepareMysqlPackage, TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { sleep } from "../../../kit/waits";
import { createWriterTable } from "../../writers";

const LIMIT_MS = 500_000;
const world = new OperationTestHarness();
let cluster: LoopbackCluster;

const findPod = ({ name }: LoopbackInstance) => world.kube.find<Pod>(`Pod retail/${name}-0`);

/** The kubelet's part: a deleted pod comes back with the series of its new image. */
async function replaceDeletedPods(): Promise<void> {
  const deleted = cluster.instances.find((instance) => !findPod(instance));
  const hasVolume = world.kube.find(`PersistentVolumeClaim retail/data-${deleted?.name}-0`) !== undefined;
  await deleted?.terminate();
  world.syncStatefulSets();
  if (!deleted) return;
  const { command, config } = prepareMysqlPackage(
    findPod(deleted)?.spec?.containers[0]?.image?.split(":").at(-1),
  );
  const paths = Object.entries(config).map(([name, value]) => `--${name}=${value}`);
  deleted.mysqld = join(deleted.directory, "mysqld-of-image.sh");
  // --defaults-file has to stay the first argument.
  const script = `#!/bin/sh\nfirst=$1; shift\nexec ${command} "$first" ${paths.join(" ")} "$@"\n`;
  await writeFile(deleted.mysqld, script, { mode: 0o755 });
  await (hasVolume ? deleted.start() : deleted.wipe());
}

async function reconcileUntil(what: string, holds: () => boolean): Promise<void> {
  for (const deadline = Date.now() + LIMIT_MS; Date.now() < deadline; await sleep(1_000)) {
    world.nowMs = Date.now();
    world.kube.put(buildSamplePrimarySlice(undefined, `${(await cluster.endpoint())?.instance}-0`));
    await world.run();
    await replaceDeletedPods();
    if (holds()) return;
  }
  throw new Error(`Timed out waiting for ${what}: ${JSON.stringify(world.cluster().status)}`);
}

async function finish(operation: string) {
  await reconcileUntil(`the end of ${operation}`, () => world.status(operation).result !== undefined);
  return world.status(operation);
}

const runOnPrimary = async (sql: string) => (await cluster.waitForPrimary({ limitMs: LIMIT_MS })).sql(sql);

const readInstances = async () =>
  (
    await Promise.all(
      cluster.instances.map((one) => one.sql("SELECT @@version version, COUNT(*) n FROM app.sales")),
    )
  ).flat();

describe.runIf(TESTED_MYSQL_SERIES === "8.0")("the upgrade operation from 8.0 to 8.4", () => {
  const upgrade = { type: "upgrade", timeout: "1h", upgrade: { version: "8.4" } } as const;

  beforeAll(async () => {
    cluster = await LoopbackCluster.start({ net: 147, template: true, ...RELAXED_FAILOVER_TIMING });
    await cluster.waitForPrimary({ limitMs: LIMIT_MS });
    await cluster.putIntent({ initialised: true });
    await createWriterTable(cluster);
    await runOnPrimary("CREATE TABLE app.sales (id INT PRIMARY KEY) SELECT 1 id");
    world.ports = { ...world.ports, agents: createLoopbackAgentClient(cluster) };
    const annotations = {
      [ANNOTATION.clusterId]: cluster.intent.clusterId,
      [ANNOTATION.initialised]: "true",
    };
    const spec = {
      version: "8.0",
      update: { canary: 1 },
      failover: { heartbeat: "500ms", electionTimeout: "10s" },
    };
    world.kube.put(buildSampleCluster(spec, { annotations, creationTimestamp: new Date().toISOString() }));
    await world.run();
    world.syncStatefulSets();
    await reconcileUntil("the version", () => world.cluster().status?.version === "8.0.33");
  }, 600_000);
  afterAll(() => cluster.close());

  test("is refused while an account uses mysql_native_password", async () => {
    await runOnPrimary("CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'Legacy-1'");
    world.createOperation("refused", upgrade);
    expect(await finish("refused")).toMatchObject({
      phase: "Failed",
      result: expect.stringContaining(": legacy@% ("),
    });
    await runOnPrimary("ALTER USER legacy IDENTIFIED WITH caching_sha2_password BY 'Legacy-1'");
  });

  test("is rolled back after a replica was converted, and the advised rebuild restores that replica", async () => {
    world.createOperation("cancelled", upgrade);
    await reconcileUntil("the first replica", () =>
      world.steps("cancelled").includes("restart the first instance Succeeded"),
    );
    await runOnPrimary("INSERT INTO app.sales VALUES (2)");
    expect((await readInstances()).filter(({ version }) => version === "8.4.2")).toHaveLength(1);
    world.cancel("cancelled");
    const { result = "" } = await finish("cancelled");
    expect(result).toMatch(/^Cancelled\. Reverted spec\.version to 8\.0\..* rebuild shop-\d$/);
    await reconcileUntil("8.0 to refuse the converted data", () =>
      JSON.stringify(world.cluster().status).includes("Downgrade is not supported"),
    );
    world.createOperation("rebuild", {
      type: "rebuild",
      rebuild: { instances: result.split(" ").slice(-1) },
    });
    expect(await finish("rebuild")).toMatchObject({ phase: "Succeeded" });
    expect(await readInstances()).toEqual(Array(3).fill({ version: "8.0.33", n: 2 }));
  });

  test("succeeds on the next attempt, with every row on every instance", async () => {
    world.applySpec({ ...world.cluster().spec, update: {} });
    world.createOperation("again", upgrade);
    expect(await finish("again")).toMatchObject({ phase: "Succeeded" });
    expect(await readInstances()).toEqual(Array(3).fill({ version: "8.4.2", n: 2 }));
  });
});
