/**
 * The module in one file (images/standalone.ts), as it runs on a Node.js that has no packages: admission
 * answers, the controller makes a cluster's objects, and both end when they are told to.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleStandalone } from "../../images/standalone";
import { CHECKOUT } from "../../scripts/lib/directories";
import { startModule, type Module } from "../../testkit/apiserver/module";
import { installCrds, kubeOf, startApiServer, type ApiServer } from "../../testkit/apiserver/start";
import { waitUntil } from "../../testkit/waits";

let api: ApiServer;
let porpoise: Module;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "porpoise-standalone-"));
  const bundle = join(directory, "pepr-porpoise.js");
  await bundleStandalone(CHECKOUT, bundle);
  api = await startApiServer();
  await installCrds(api.kubeconfig);
  const env = { NODE_PATH: "" };
  porpoise = await startModule(api.kubeconfig, { bundle, env, webhooks: true, controller: true });
});

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
  rmSync(directory, { recursive: true, force: true });
});

test("a cluster passes admission, and the controller makes what it consists of", async () => {
  const kube = kubeOf(api.kubeconfig);
  const metadata = { name: "shop", namespace: "default" };
  const made = await kube.create({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata });
  expect(made && made.metadata.labels).toMatchObject({ "porpoise.dev/cluster": "shop" });
  const sets = { apiVersion: "apps/v1", kind: "StatefulSet", namespace: "default" };
  await waitUntil("three StatefulSets", async () => (await kube.list(sets)).length === 3);
});
