/**
 * Tests tenant isolation on a real API server. However many or large a tenant's objects are, they must not
 * crash the controller or admission, or affect another tenant's cluster. An idle cluster must stay idle.
 */
import { readFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { LABEL } from "../../api/kinds/labels";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import {
  TestInstallation,
  buildNumberedCluster,
  isOperatorRequest,
  getNumberedClusterName,
} from "../kit/apiserver/installation";
import type { KubeObject } from "../../lib/kube/objects";
import { createApiRequestSender } from "../samples/apiRequest";
import { sleep, waitUntil } from "../kit/waits";

/** Generous enough for two busy cores. */
const TIMEOUT_MS = 120_000;
const HOME = "bench-0";
const SHOP = {
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  namespace: HOME,
  name: getNumberedClusterName(0),
};
const MIB = 2 ** 20;

let installation: TestInstallation;

/** Kubernetes stores each of these quantities in a different form. */
const NON_CANONICAL_SPEC: MySQLClusterSpec = {
  resources: { requests: { cpu: 0.5, memory: "1024Mi" }, limits: { cpu: "1000m", memory: "2048Mi" } },
  storage: { size: "10240Mi" },
  pod: {
    env: [
      { name: "MEMORY", valueFrom: { resourceFieldRef: { resource: "limits.memory", divisor: "1024Ki" } } },
      { name: "EMPTY", value: "" },
    ],
  },
};

beforeAll(async () => {
  installation = await TestInstallation.start(1);
  for (const name of ["sales", "web"])
    await installation.kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
  await installation.kube.create(buildNumberedCluster(0, NON_CANONICAL_SPEC));
  await installation.waitForReadyClusters(1, TIMEOUT_MS);
}, 300_000);

afterAll(() => installation?.stop());

const findControllerLogLines = (message: string): string[] =>
  readFileSync(installation.operator.controller?.logFile ?? "", "utf8")
    .split("\n")
    .filter((line) => line.includes(message));

const spec = async () =>
  (await installation.kube.get<KubeObject & { spec: MySQLClusterSpec }>(SHOP))?.spec ?? {};

test("an idle cluster with non-canonical quantities causes no applies and no watch errors", async () => {
  await sleep(10_000);
  const before = installation.sampleUsage();
  // This is longer than the watch idle timeout and than two resyncs.
  await sleep(100_000);
  const writes = installation
    .listApiCalls(before, installation.sampleUsage(), isOperatorRequest)
    .filter(({ verb, objectRef }) => verb === "patch" && objectRef?.subresource === undefined);
  expect(writes.map(({ verb, requestURI }) => `${verb} ${requestURI}`)).toEqual([]);
  expect(findControllerLogLines("watch lost")).toEqual([]);
});

test("an operation from another namespace is rejected even if its status is forged as Running", async () => {
  // A namespace administrator could do this where webhooks are bypassed, or before the cluster exists.
  const ref = { apiVersion: API_VERSION, kind: "MySQLOperation", namespace: "kube-system", name: "forged" };
  const { namespace, name, ...kind } = ref;
  const about = { cluster: SHOP.name, clusterNamespace: HOME, type: "stop", timeout: "999999d" };
  await installation.kube.apply({ ...kind, metadata: { namespace, name }, spec: about } as KubeObject);
  const steps = ["set spec.stopped: true", "pods go"].map((step) => ({ name: step, phase: "Pending" }));
  await installation.kube.patchStatus(ref, { phase: "Running", steps, before: { stopped: "false" } });
  await installation.kube.patch(SHOP, { metadata: { annotations: { "porpoise.dev/quiet": "true" } } });
  const status = async () =>
    (await installation.kube.get<KubeObject & { status?: { phase?: string; result?: string } }>(ref))?.status;
  await waitUntil("the operation to fail", async () => (await status())?.phase === "Failed", TIMEOUT_MS);
  expect((await status())?.result).toMatch(/does not allow namespace kube-system/);
  expect((await spec()).stopped ?? false).toBe(false);
});

test("admission rejects a cross-namespace operation on a missing cluster and survives many large objects", async () => {
  const sendRequest = createApiRequestSender(installation.api.kubeconfig);
  const body = (cluster: string, clusterNamespace?: string) => ({
    apiVersion: API_VERSION,
    kind: "MySQLOperation",
    metadata: { generateName: "act-", annotations: { note: "x".repeat(200_000) } },
    spec: { cluster, type: "stop", ...(clusterNamespace !== undefined && { clusterNamespace }) },
  });
  const path = `/apis/${API_VERSION}/namespaces/sales/mysqloperations`;
  const refused = await sendRequest({ method: "POST", path, body: body("none", HOME), dryRun: true });
  expect(refused.denialReasons.join()).toContain(`cluster ${HOME}/none does not exist`);
  // Store twelve times as much as admission is willing to read.
  for (let i = 0; i < 12; i++) {
    const each = Array.from({ length: 5 }, () => sendRequest({ method: "POST", path, body: body("own") }));
    for (const { code } of await Promise.all(each)) expect(code).toBe(201);
  }
  expect(installation.operator.admission?.getExitStatus()).toBeUndefined();
  const { code } = await sendRequest({ method: "POST", path, body: body("own"), dryRun: true });
  expect(code).toBe(201);
});

test("the controller survives a flood of large labelled objects and keeps reconciling other clusters", async () => {
  const pid = installation.operator.controller?.pid;
  const labels = { [LABEL.cluster]: "shop" };
  const data = (i: number) => ({ [`k${i}`]: Buffer.alloc(0.7 * MIB, "x").toString("base64") });
  // Store several times the size of one list response.
  for (let i = 0; i < 24; i++) {
    const metadata = { name: `flood-${i}`, namespace: "sales", labels };
    const text = { data: "x".repeat(0.9 * MIB) };
    await Promise.all([
      installation.kube.create({ apiVersion: "v1", kind: "Secret", metadata, data: data(i) } as KubeObject),
      installation.kube.create({ apiVersion: "v1", kind: "ConfigMap", metadata, data: text } as KubeObject),
    ]);
  }
  // Restart the controller so that it lists the objects instead of receiving individual events.
  await installation.operator.restartController();
  await installation.kube.patch(SHOP, { spec: { config: { max_connections: "300" } } });
  await installation.waitForReadyClusters(1, TIMEOUT_MS);
  expect(installation.operator.controller?.getExitStatus()).toBeUndefined();
  expect(installation.operator.controller?.pid).not.toBe(pid);
  const secrets = installation.api
    .readAuditLog()
    .filter(isOperatorRequest)
    .filter(({ objectRef }) => objectRef?.resource === "secrets" && objectRef.namespace === "sales");
  expect(secrets.map(({ requestURI }) => requestURI)).toEqual([]);
});
