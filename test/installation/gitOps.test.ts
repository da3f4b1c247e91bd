/** Server-side apply, defaulting and namespace deletion, as a deployment tool sees them on a real API server. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKubeClient } from "../../lib/kube/client";
import { startOperatorProcesses, type OperatorProcesses } from "../kit/apiserver/module";
import { startApiServerWithCrds, runKubectlWithConfig, type TestApiServer } from "../kit/apiserver/start";
import { waitUntil } from "../kit/waits";

const TIMEOUT_MS = 120_000;

let api: TestApiServer;
let kube: HttpKubeClient;
let porpoise: OperatorProcesses | undefined;

const getRef = (namespace: string) => ({
  apiVersion: API_VERSION,
  kind: "MySQLCluster",
  namespace,
  name: "shop",
});
const readCluster = (namespace: string) => kube.get<MySQLCluster>(getRef(namespace));

/** Applies without forcing conflicts, as Helm does. */
async function apply(namespace: string, spec: object, kind = "MySQLCluster"): Promise<void> {
  const items = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    { apiVersion: API_VERSION, kind, metadata: { name: "shop", namespace }, spec },
  ];
  const flags = ["apply", "--server-side", "--field-manager=helm", "-f", "-"];
  await runKubectlWithConfig(
    api.kubeconfig,
    flags,
    JSON.stringify({ apiVersion: "v1", kind: "List", items }),
  );
}

async function startOperator(): Promise<void> {
  porpoise ??= await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, startsController: true });
  kube = api.createClient(); // The API server has closed the idle connections.
}

beforeAll(async () => {
  api = await startApiServerWithCrds({ controllers: ["namespace-controller"] });
  kube = api.createClient();
});

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

test("a new object has a status that kstatus reads as in progress", async () => {
  await apply("new", {});
  expect((await readCluster("new"))?.status).toEqual({ observedGeneration: -1 });
});

const REPORTS = { readReplicas: [{ name: "reports" }] };

async function expectPoolToBeEditable(namespace: string): Promise<void> {
  const isReleased = async () => {
    const { spec, metadata } = (await readCluster(namespace)) ?? {};
    const lists = JSON.stringify(metadata).match(/f:readReplicas/g);
    return spec?.readReplicas?.[0]?.instances === 2 && lists?.length === 1;
  };
  await waitUntil("the pool to have two instances and one field manager", isReleased, TIMEOUT_MS);
  await apply(namespace, { readReplicas: [{ name: "reports", delay: "1h" }] });
  expect((await readCluster(namespace))?.spec.readReplicas).toEqual([
    { name: "reports", delay: "1h", instances: 2 },
  ]);
  await apply(namespace, {});
  expect((await readCluster(namespace))?.spec.readReplicas ?? []).toEqual([]);
}

test("a pool that an earlier release scaled can be edited and removed after the upgrade", async () => {
  await apply("earlier", REPORTS);
  const readReplicas = [{ name: "reports", instances: 2, delay: "0s" }];
  await api.createClient("porpoise").patch(getRef("earlier"), { spec: { readReplicas } });
  await expect(apply("earlier", {})).rejects.toThrow("spec.readReplicas in body must be of type array");
  await startOperator();
  await expectPoolToBeEditable("earlier");
});

test("a pool that a MySQLReadPool scales can be edited and removed", async () => {
  await startOperator();
  await apply("scaled", REPORTS);
  await apply("scaled", { cluster: "shop", pool: "reports", instances: 2 }, "MySQLReadPool");
  await expectPoolToBeEditable("scaled");
});

test("a protected cluster is deleted with its namespace", async () => {
  await startOperator();
  await apply("protected", { deletion: { protect: true } });
  const isReconciled = async () => (await readCluster("protected"))?.status?.phase !== undefined;
  await waitUntil("the cluster to be reconciled", isReconciled, TIMEOUT_MS);
  await expect(kube.delete(getRef("protected"))).rejects.toThrow("deletion protection");
  const namespace = { apiVersion: "v1", kind: "Namespace", name: "protected" };
  await kube.delete(namespace);
  await waitUntil("the namespace to end", async () => (await kube.get(namespace)) === undefined, TIMEOUT_MS);
});
