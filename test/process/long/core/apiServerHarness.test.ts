/** Tests the harness that runs the module against a real API server (test/kit/apiserver/). */
import { afterAll, beforeAll, expect, test } from "vitest";
import { startOperatorProcesses, type OperatorProcesses } from "../../../kit/apiserver/module";
import {
  installCrds,
  createKubeClientFromFile,
  runKubectlWithConfig,
  startApiServer,
  type TestApiServer,
} from "../../../kit/apiserver/start";
import { waitUntil } from "../../../kit/waits";

let api: TestApiServer;
let porpoise: OperatorProcesses;

beforeAll(async () => {
  api = await startApiServer({ audit: true });
  await installCrds(api.kubeconfig);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, startsController: true });
});

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

const cluster = (name: string, spec: object = {}): string =>
  JSON.stringify({ apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", metadata: { name }, spec });

test("the controller creates a cluster's StatefulSets", async () => {
  await runKubectlWithConfig(api.kubeconfig, ["-n", "default", "apply", "-f", "-"], cluster("shop"));
  const query = { apiVersion: "apps/v1", kind: "StatefulSet", namespace: "default" };
  const kube = createKubeClientFromFile(api.kubeconfig);
  await waitUntil("three StatefulSets", async () => (await kube.list(query)).length === 3);
  const sets = await kube.list(query);
  expect(sets.map(({ metadata }) => metadata.name).sort()).toEqual(["shop-0", "shop-1", "shop-2"]);
});

test("the webhook rejects an operator-managed MySQL option", async () => {
  const applied = runKubectlWithConfig(
    api.kubeconfig,
    ["-n", "default", "apply", "-f", "-"],
    cluster("bad", { config: { log_bin: false } }),
  );
  await expect(applied).rejects.toThrow("spec.config.log_bin: is managed by Porpoise; got OFF. Remove it.");
});

test("kubectl diff prints the change plan, and so does a dry-run creation", async () => {
  const diff = runKubectlWithConfig(
    api.kubeconfig,
    ["-n", "default", "diff", "-f", "-"],
    cluster("shop", { image: "x" }),
  );
  // kubectl diff exits with code 1 when there is a difference.
  await expect(diff).rejects.toThrow("plan: restart: shop-2, shop-1, shop-0, with the primary moved to last");
  const tried = runKubectlWithConfig(
    api.kubeconfig,
    ["-n", "default", "apply", "--dry-run=server", "--warnings-as-errors", "-f", "-"],
    cluster("trial"),
  );
  await expect(tried).rejects.toThrow("plan: add: trial-0, trial-1, trial-2");
});

test("RBAC denies no request from the module's service accounts", () => {
  const moduleRequests = api
    .readAuditLog()
    .filter(({ user }) => /:pepr-porpoise(-watcher)?$/.test(user.username));
  expect(moduleRequests.length).toBeGreaterThan(10);
  const refused = moduleRequests.filter(({ responseStatus }) => responseStatus?.code === 403);
  expect(refused.map(({ verb, requestURI }) => `${verb} ${requestURI}`)).toEqual([]);
});

test("stopping the API server leaves no process behind", async () => {
  const other = await startApiServer();
  await other.stop();
  for (const pid of Object.values(other.pids)) expect(() => process.kill(pid, 0)).toThrow("ESRCH");
});
