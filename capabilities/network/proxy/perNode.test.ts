import type { V1DaemonSetStatus, V1PodDisruptionBudget, V1Service } from "@kubernetes/client-node";
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { Pod, TypedKubeObject } from "../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import type { ProxyDaemonSet, ProxyDeployment } from "../../core/lookups/proxies";
import { buildProxyPodLabels, countNodesWithReadyProxy } from "../../core/lookups/proxyPods";
import { PROXY_REMOVAL_DELAY_MS } from "./reconcile";

const SHARED = { proxy: { type: "haproxy" } } as const;
const PER_NODE = { proxy: { type: "haproxy", placement: "perNode" } } as const;
const LOCAL = { proxy: { ...PER_NODE.proxy, service: { internalTrafficPolicy: "Local" } } } as const;

let harness: ClusterTestHarness;
beforeEach(() => void (harness = new ClusterTestHarness()));

const findDaemonSet = () => harness.kube.find<ProxyDaemonSet>("DaemonSet retail/shop-proxy");
const findDeployment = () => harness.kube.find<ProxyDeployment>("Deployment retail/shop-proxy");
const readService = (name = "shop-proxy") =>
  harness.kube.find<TypedKubeObject<V1Service>>(`Service retail/${name}`)?.spec;
const readBudgetSelector = () =>
  harness.kube.find<TypedKubeObject<V1PodDisruptionBudget>>("PodDisruptionBudget retail/shop-proxy")?.spec
    ?.selector;
const listProxyKinds = (): string[] =>
  [...harness.kube.objects.values()]
    .flatMap(({ kind, metadata }) => (metadata.name === "shop-proxy" ? [kind] : []))
    .sort();

async function setReadyNodes(numberReady: number, desiredNumberScheduled = 3): Promise<void> {
  const status = { observedGeneration: 1, numberReady, desiredNumberScheduled };
  harness.kube.putStatus(findDaemonSet()!, status);
  await harness.reconcile();
}

async function setReadyReplicas(readyReplicas: number): Promise<void> {
  harness.kube.putStatus(findDeployment()!, { readyReplicas });
  await harness.reconcile();
}

async function startProxies(spec: MySQLClusterSpec): Promise<void> {
  await harness.createReadyCluster();
  await harness.reconcileSpec(spec);
  await (findDaemonSet() ? setReadyNodes(3) : setReadyReplicas(2));
}

const buildPod = (nodeName: string, metadata: object = {}, status?: object): Pod =>
  ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: `shop-proxy-${nodeName}`,
      namespace: "retail",
      labels: buildProxyPodLabels("shop"),
      ownerReferences: [{ kind: "DaemonSet" }],
      ...metadata,
    },
    spec: { nodeName },
    status: status ?? { conditions: [{ type: "Ready", status: "True" }] },
  }) as unknown as Pod;

test("per-node proxies surge during updates, and are not confined to the members' nodes", async () => {
  const tolerations = [{ key: "database", operator: "Exists" }] as const;
  await harness.createReadyCluster({ ...PER_NODE, pod: { nodeSelector: { pool: "database" }, tolerations } });
  const { updateStrategy, minReadySeconds, template } = findDaemonSet()!.spec!;
  expect(updateStrategy?.rollingUpdate).toEqual({ maxSurge: "10%", maxUnavailable: 0 });
  expect(minReadySeconds).toBe(0);
  expect(template.spec?.nodeSelector).toEqual({ "kubernetes.io/os": "linux" });
  expect(template.spec?.tolerations).toEqual(tolerations);
  expect(template.metadata?.labels).toMatchObject(readService()!.selector!);
});

test("clients are routed to their own node's proxy once one proxy is ready", async () => {
  await harness.createReadyCluster();
  await harness.reconcileSpec({ ...PER_NODE, networkPolicy: {} });
  expect(readService("shop")?.externalName).toMatch(/^shop-primary\./);
  await setReadyNodes(1);
  expect(readService("shop")?.externalName).toMatch(/^shop-proxy\./);
  expect(readService()).toMatchObject({
    trafficDistribution: "PreferSameNode",
    internalTrafficPolicy: "Cluster",
  });
  expect(listProxyKinds()).toEqual(["DaemonSet", "NetworkPolicy", "Service"]);
  expect(harness.cluster().status?.proxy).toEqual({ instances: 3, ready: 1, routing: "PreferSameNode" });
});

test("the policy Local applies only while every selected node has a ready proxy", async () => {
  await harness.createReadyCluster();
  await harness.reconcileSpec(LOCAL);
  expect(readService()?.internalTrafficPolicy).toBe("Cluster");
  for (const [ready, nodes, routing] of [
    [0, 0, "Cluster"],
    [2, 3, "Cluster"],
    [3, 3, "Local"],
    [3, 4, "Cluster"],
    [4, 4, "Local"],
  ] as const) {
    await setReadyNodes(ready, nodes);
    expect(readService()?.internalTrafficPolicy).toBe(routing);
    expect(readService()?.trafficDistribution).toBeUndefined();
    expect(harness.cluster().status?.proxy).toEqual({ instances: nodes, ready, routing });
  }
});

test.each<{ name: string; status: Partial<V1DaemonSetStatus>; pods: Pod[]; ready: number }>([
  { name: "a ready replacement of a pod that is shutting down", status: {}, pods: [buildPod("b")], ready: 2 },
  { name: "no second pod on one node", status: {}, pods: [buildPod("a")], ready: 1 },
  { name: "no terminating pod", status: {}, pods: [buildPod("b", { deletionTimestamp: "x" })], ready: 1 },
  { name: "no unready pod", status: {}, pods: [buildPod("b", {}, {})], ready: 1 },
  {
    name: "no pod of the Deployment",
    status: {},
    pods: [buildPod("b", { ownerReferences: [{ kind: "ReplicaSet" }] })],
    ready: 1,
  },
  {
    name: "no pod on an unselected node",
    status: { numberMisscheduled: 1 },
    pods: [buildPod("c")],
    ready: 1,
  },
])("the number of nodes with a ready proxy includes $name", ({ status, pods, ready }) => {
  const daemonSet = { status: { desiredNumberScheduled: 2, numberReady: 1, ...status } } as ProxyDaemonSet;
  expect(countNodesWithReadyProxy(daemonSet, [buildPod("a"), ...pods])).toBe(ready);
});

describe("changing the placement", () => {
  test("keeps the Deployment unchanged until every node has a ready proxy", async () => {
    await startProxies(SHARED);
    const before = findDeployment();
    await harness.reconcileSpec(PER_NODE);
    expect(harness.condition("Available").status).toBe("True");
    await setReadyNodes(2);
    expect(findDeployment()).toEqual(before);
    expect(readBudgetSelector()?.matchExpressions).toEqual([
      { key: "pod-template-hash", operator: "Exists" },
    ]);
    await setReadyNodes(3);
    expect(listProxyKinds()).toEqual(["DaemonSet", "Service"]);
  });

  test("keeps the DaemonSet until the Deployment is ready, and stops local routing first", async () => {
    await startProxies(LOCAL);
    await harness.reconcileSpec(SHARED);
    expect(readService()?.internalTrafficPolicy).toBeUndefined();
    expect(harness.condition("Available").status).toBe("True");
    await setReadyReplicas(1);
    expect(findDaemonSet()).toBeDefined();
    await setReadyReplicas(2);
    await harness.reconcile();
    expect(listProxyKinds()).toEqual(["Deployment", "PodDisruptionBudget", "Service"]);
    expect(readBudgetSelector()?.matchExpressions).toBeUndefined();
    expect(harness.cluster().status?.proxy).toEqual({ instances: 2, ready: 2 });
  });

  test("is reported if it selects no node, and can be reverted without replacing a proxy", async () => {
    await startProxies(SHARED);
    const before = findDeployment();
    await harness.reconcileSpec(PER_NODE);
    await setReadyNodes(0, 0);
    expect(harness.condition("Stalled")).toMatchObject({
      reason: "Unschedulable",
      message: expect.stringMatching(/no node matches .* The running proxies are not affected/),
    });
    await harness.reconcileSpec(SHARED);
    expect(findDeployment()).toEqual(before);
    expect(findDaemonSet()).toBeUndefined();
  });
});

test("a proxy that cannot start on one node is reported although newer pods run", async () => {
  await startProxies(PER_NODE);
  const conditions = [{ type: "PodScheduled", status: "False", message: "1 Insufficient cpu" }];
  harness.kube.put(buildPod("a", { creationTimestamp: "2026-11-20T00:00:00Z" }, { conditions }));
  harness.kube.put(buildPod("b", { creationTimestamp: "2026-11-21T00:00:00Z" }));
  await setReadyNodes(2);
  expect(harness.condition("Stalled").message).toContain("1 Insufficient cpu");
});

test("a node selector that matches no node is not applied to running proxies", async () => {
  await startProxies(PER_NODE);
  const labels = { "kubernetes.io/os": "linux", pool: "web" };
  harness.kube.put({ apiVersion: "v1", kind: "Node", metadata: { name: "a", labels } });
  const before = findDaemonSet();
  await harness.reconcileSpec({ proxy: { ...PER_NODE.proxy, pod: { nodeSelector: { pool: "wbe" } } } });
  expect(findDaemonSet()).toEqual(before);
  expect(harness.condition("Stalled").message).toContain("so spec.proxy.pod.nodeSelector is not applied");
  await harness.reconcileSpec({ proxy: { ...PER_NODE.proxy, pod: { nodeSelector: { pool: "web" } } } });
  expect(findDaemonSet()?.spec?.template.spec?.nodeSelector).toEqual(labels);
});

test("stopping the cluster deletes the DaemonSet, and starting it creates it again", async () => {
  await startProxies(PER_NODE);
  await harness.reconcileSpec({ ...PER_NODE, stopped: true });
  await harness.reconcile();
  expect(listProxyKinds()).toEqual(["Service"]);
  expect(harness.cluster().status?.proxy).toMatchObject({ instances: 0, ready: 0 });
  await harness.reconcileSpec(PER_NODE);
  expect(listProxyKinds()).toEqual(["DaemonSet", "Service"]);
});

test("disabled per-node proxies keep their Service and NetworkPolicy until they are deleted", async () => {
  await startProxies({ ...PER_NODE, networkPolicy: {} });
  await harness.reconcileSpec({ proxy: { ...PER_NODE.proxy, type: "none" }, networkPolicy: {} });
  expect(readService("shop")?.externalName).toMatch(/^shop-primary\./);
  expect(listProxyKinds()).toEqual(["DaemonSet", "NetworkPolicy", "Service"]);
  harness.nowMs += PROXY_REMOVAL_DELAY_MS;
  await harness.reconcileTimes(2);
  expect(listProxyKinds()).toEqual([]);
});
