/** Tests rolling restarts and agent updates through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;

beforeEach(() => {
  harness = new ClusterTestHarness();
});

describe("rolling restart", () => {
  const podNames = () => harness.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));

  test("restarts the replicas one at a time, switches over, and restarts the former primary last", async () => {
    await harness.createReadyCluster();
    harness.kube.calls.length = 0;
    harness.applySpec({ resources: { requests: { memory: "2Gi" } } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(podNames()).toEqual([]); // Kubernetes does not know the template yet.
    expect(harness.cluster().status).toMatchObject({ phase: "Updating", rollout: { updated: 0, total: 3 } });
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(podNames()).toEqual(["shop-2-0"]);
    await harness.reconcile();
    expect(podNames()).toEqual(["shop-2-0"]); // The pod has not been re-created yet.
    expect(harness.cluster().status?.rollout?.waitingFor).toBe(
      "shop-2 to become ready (pod does not exist yet)",
    );
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(podNames()).toEqual(["shop-2-0", "shop-1-0"]);
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(harness.agents.requests).toEqual(["transfer shop-0"]);
    expect(podNames()).toEqual(["shop-2-0", "shop-1-0"]);
    harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
    await harness.reconcile();
    expect(podNames()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(harness.cluster().status).toMatchObject({ phase: "Ready", rollout: { updated: 3, total: 3 } });
    expect(harness.events("Restarted")).toHaveLength(3);
    expect(harness.events("Restarted")[0]).toMatch(/^Restarting shop-2: pod template \w+ -> \w+/);
  });

  test("sizes online options for the current pod's memory, not for the memory after the restart", async () => {
    await harness.createReadyCluster();
    harness.applySpec({ resources: { requests: { memory: "8Gi" } } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    const last = [...harness.agents.intents.values()].map((intents) => intents.at(-1)?.onlineConfig);
    const pools = last.map((config) => config?.["innodb_buffer_pool_size"]);
    expect(pools).toEqual(Array(3).fill(String(512 * 1024 ** 2)));
  });

  test("keeps the buffer pool within a removed memory limit until the pod has restarted", async () => {
    await harness.createReadyCluster({ resources: { limits: { memory: "1Gi" } } });
    harness.applySpec({ resources: { requests: { memory: "1Gi" } } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    const last = [...harness.agents.intents.values()].map((intents) => intents.at(-1)?.onlineConfig);
    const pools = last.map((config) => config?.["innodb_buffer_pool_size"]);
    expect(pools).toEqual(Array(3).fill(String(128 * 1024 ** 2)));
  });

  test("reports a rejected switchover and does not restart the primary", async () => {
    await harness.createReadyCluster({ instances: 1, config: { innodb_page_cleaners: 1 } }, ["shop-0"]);
    await harness.reconcileSpec({ instances: 2 });
    harness.syncStatefulSets();
    harness.simulateHealthyMembers(["shop-0", "shop-1"]);
    await harness.reconcile();
    harness.agents.switchoverResponse = { accepted: false, reason: "shop-1 lags by 4 s" };
    const pod = harness.kube.find("Pod retail/shop-0-0")!;
    const annotations = { ...pod.metadata.annotations, "porpoise.dev/revision": "old" };
    harness.kube.put({ ...pod, metadata: { ...pod.metadata, annotations } });
    harness.syncStatefulSets();
    harness.simulateHealthyMembers(["shop-0", "shop-1"]);
    for (const name of ["shop-0", "shop-1"]) {
      const one = harness.kube.find(`Pod retail/${name}-0`)!;
      const config = { "porpoise.dev/config": JSON.stringify(harness.cluster().status?.effective) };
      harness.kube.put({
        ...one,
        metadata: { ...one.metadata, annotations: { ...one.metadata.annotations, ...config } },
      });
    }
    await harness.reconcile();
    expect(harness.cluster().status?.rollout?.waitingFor).toBe("shop-0 to switch over: shop-1 lags by 4 s");
    expect(podNames()).toEqual([]);
  });

  test("with onDelete, reports the pending restarts, restarts nothing and stays Ready", async () => {
    await harness.createReadyCluster();
    harness.applySpec({ image: "other", update: { strategy: "onDelete" } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    harness.syncStatefulSets();
    await harness.reconcile();
    expect(podNames()).toEqual([]);
    expect(harness.cluster().status?.phase).toBe("Ready");
    expect(harness.condition("ConfigApplied").message).toContain(
      "update.strategy is onDelete, delete the pods",
    );
  });
});

test.each([
  [
    "update.agent: now updates the agents one at a time, the primary's last",
    "now" as const,
    ["renew shop-2 new", "renew shop-1 new", "renew shop-0 new"],
  ],
  ["by default, agents that have every safety fix are not replaced", undefined, []],
])("%s", async (_, agent, asked) => {
  await harness.createReadyCluster(agent === undefined ? {} : { update: { agent } });
  const bundle = { code: Buffer.from("agent"), sha256: "new" };
  harness.dependencies = { ...harness.dependencies, bundle };
  const runsOld = (...names: string[]) =>
    SAMPLE_VOTER_NAMES.forEach((name) => {
      const sha256 = names.includes(name) ? "old" : "new";
      harness.agents.updateMember(name, { bundle: { sha256 } });
    });
  for (const left of [["shop-0", "shop-1", "shop-2"], ["shop-0", "shop-1"], ["shop-0"], []]) {
    runsOld(...left);
    await harness.reconcile();
    await harness.reconcile(); // A second reconciliation must not send the bundle again.
  }
  expect(harness.agents.requests).toEqual(asked);
});
