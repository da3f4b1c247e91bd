/**
 * Tests a LimitRange, and a ResourceQuota on CPU and memory requests and limits, with a real API server and
 * Kubernetes' controllers. A cluster that sets both limits gets pods. Otherwise its status reports what is
 * missing.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import type { HttpKubeClient } from "../../../../lib/kube/client";
import type { KubeObject } from "../../../../lib/kube/objects";
import { startOperatorProcesses, type OperatorProcesses } from "../../../kit/apiserver/module";
import {
  installCrds,
  createKubeClientFromFile,
  startApiServer,
  type TestApiServer,
} from "../../../kit/apiserver/start";
import { waitUntil } from "../../../kit/waits";

let api: TestApiServer;
let porpoise: OperatorProcesses;
let kube: HttpKubeClient;

const HARD = { "requests.cpu": "8", "limits.cpu": "8", "requests.memory": "16Gi", "limits.memory": "16Gi" };
const both = { requests: { cpu: "500m", memory: "1Gi" }, limits: { cpu: 1, memory: "1Gi" } };

beforeAll(async () => {
  api = await startApiServer({ controllers: ["statefulset-controller", "resourcequota-controller"] });
  kube = createKubeClientFromFile(api.kubeconfig);
  await installCrds(api.kubeconfig);
  porpoise = await startOperatorProcesses(api.kubeconfig, { startsWebhooks: true, startsController: true });
}, 180_000);

afterAll(async () => {
  await porpoise?.stop();
  await api?.stop();
});

/** `type` is the apiVersion and the kind. */
const object = (type: string, namespace: string, name: string, spec: object): KubeObject => {
  const [apiVersion = "", kind = ""] = type.split(" ");
  return { apiVersion, kind, metadata: { name, namespace }, spec } as KubeObject;
};

/** Creates a namespace with the quota or limit range and waits until it takes effect. */
async function createLimitedNamespace(
  namespace: string,
  kind: "ResourceQuota" | "LimitRange",
  spec: object,
): Promise<void> {
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  await kube.apply(object(`v1 ${kind}`, namespace, "all", spec));
  if (kind === "LimitRange") return;
  const ref = { apiVersion: "v1", kind, namespace, name: "all" };
  await waitUntil("the quota to be counted", async () => {
    const found = await kube.get<KubeObject & { status?: { hard?: object } }>(ref);
    return Object.keys(found?.status?.hard ?? {}).length > 0;
  });
}

const apply = (namespace: string, resources: object) =>
  kube.apply(object("porpoise.dev/v1 MySQLCluster", namespace, "shop", { resources }));

const pods = async (namespace: string) =>
  (await kube.list({ apiVersion: "v1", kind: "Pod", namespace })).map(({ metadata }) => metadata.name).sort();
const ALL = ["shop-0-0", "shop-1-0", "shop-2-0"];

async function readStalledCondition(namespace: string): Promise<string> {
  const ref = { apiVersion: "porpoise.dev/v1", kind: "MySQLCluster", namespace, name: "shop" };
  const { status } = (await kube.get<MySQLCluster>(ref)) ?? {};
  const found = status?.conditions?.find(({ type }) => type === "Stalled");
  return `${found?.status} ${found?.reason} ${found?.message}`;
}

test("creates pods under a ResourceQuota when requests and limits are set", async () => {
  await createLimitedNamespace("limited", "ResourceQuota", { hard: HARD });
  await apply("limited", both);
  await waitUntil("three pods", async () => (await pods("limited")).join() === ALL.join(), 30_000);
});

test("the Stalled condition names a missing limit, and pods are created once it is set", async () => {
  await createLimitedNamespace("lacking", "ResourceQuota", { hard: HARD });
  await apply("lacking", { limits: { memory: "1Gi" } });
  const expectedMessage =
    "forbidden: failed quota: all: must specify limits.cpu for: mysql. Set the required requests and limits in spec.resources;";
  await waitUntil(
    "the Stalled message",
    async () => (await readStalledCondition("lacking")).includes(expectedMessage),
    30_000,
  );
  expect(await readStalledCondition("lacking")).toMatch(
    /^True QuotaExceeded Kubernetes cannot create the pods for shop-0, shop-1, shop-2: pods "shop-0-0" is forbidden/,
  );
  await apply("lacking", both);
  await waitUntil("three pods", async () => (await pods("lacking")).join() === ALL.join(), 60_000);
  await waitUntil(
    "the Stalled condition to clear",
    async () => (await readStalledCondition("lacking")).startsWith("False"),
    30_000,
  );
});

test("the Stalled condition reports an exceeded ResourceQuota and a LimitRange violation", async () => {
  await createLimitedNamespace("small", "ResourceQuota", { hard: { ...HARD, "limits.cpu": "2" } });
  await apply("small", both);
  await waitUntil(
    "the ResourceQuota error",
    async () => /exceeded quota: all.*Raise/.test(await readStalledCondition("small")),
    30_000,
  );
  await createLimitedNamespace("ranged", "LimitRange", {
    limits: [{ type: "Container", max: { cpu: "800m" }, min: { cpu: "200m" } }],
  });
  await apply("ranged", both);
  const expectedMessage = /^True Forbidden .*maximum cpu usage per Container is 800m, but limit is 1/;
  await waitUntil(
    "the LimitRange error",
    async () => expectedMessage.test(await readStalledCondition("ranged")),
    30_000,
  );
  await apply("ranged", { requests: { cpu: "500m" } });
  await waitUntil("three pods", async () => (await pods("ranged")).join() === ALL.join(), 60_000);
});
