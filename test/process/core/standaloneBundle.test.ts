/**
 * Runs the single-file module (scripts/images/standalone.ts) on Node.js without any packages. Admission must respond,
 * the controller must create a cluster's objects, and both must shut down on request.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleStandaloneModule } from "../../../scripts/images/standalone";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { startOperatorProcesses, type OperatorProcesses } from "../../kit/apiserver/module";
import {
  installCrds,
  createKubeClientFromFile,
  startApiServer,
  type TestApiServer,
} from "../../kit/apiserver/start";
import { waitUntil } from "../../kit/waits";

let api: TestApiServer;
let porpoise: OperatorProcesses;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-standalone-"));
  const bundle = join(directory, "pepr-porpoise.js");
  await bundleStandaloneModule(CHECKOUT_ROOT, bundle);
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  const env = { NODE_PATH: "" };
  porpoise = await startOperatorProcesses(api.kubeconfig, {
    bundle,
    env,
    startsWebhooks: true,
    startsController: true,
  });
});

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
  rmSync(directory, { recursive: true, force: true });
});

test("the standalone bundle admits a cluster and creates its StatefulSets", async () => {
  const kube = createKubeClientFromFile(api.kubeconfig);
  const metadata = { name: "shop", namespace: "default" };
  const created = await kube.create({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata });
  expect(created && created.metadata.labels).toMatchObject({ "porpoise.dev/cluster": "shop" });
  const sets = { apiVersion: "apps/v1", kind: "StatefulSet", namespace: "default" };
  await waitUntil("three StatefulSets", async () => (await kube.list(sets)).length === 3);
});
