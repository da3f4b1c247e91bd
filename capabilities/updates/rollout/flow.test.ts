/** Tests rolling restarts and agent updates through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let w: ClusterTestHarness;

beforeEach(() => {
  w = new ClusterTestHarness();
});

describe("rolling restart", () => {
  const podNames = () => w.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));

  test("restarts the replicas one at a time, switches over, and restarts the former primary last", async () => {
    await w.createReadyCluster();
    w.kube.calls.length = 0;
    w.applySpec({ resources: { requests: { memory: "2Gi" } } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(podNames()).toEqual([]); // Kubernetes does not know the template yet.
    expect(w.cluster().status).toMatchObject({ phase: "Updating", rollout: { updated: 0, total: 3 } });
    w.syncStatefulSets();
    await w.run();
    expect(podNames()).toEqual(["shop-2-0"]);
    await w.run();
    expect(podNames()).toEqual(["shop-2-0"]); // The pod has not been re-created yet.
    expect(w.cluster().status?.rollout?.waitingFor).toBe("shop-2 to become ready (pod does not exist yet)");
    w.syncStatefulSets();
    await w.run();
    expect(podNames()).toEqual(["shop-2-0", "shop-1-0"]);
    w.syncStatefulSets();
    await w.run();
    expect(w.agents.asked).toEqual(["transfer shop-0"]);
    expect(podNames()).toEqual(["shop-2-0", "shop-1-0"]);
    w.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
    await w.run();
    expect(podNames()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
    w.syncStatefulSets();
    await w.run();
    expect(w.cluster().status).toMatchObject({ phase: "Ready", rollout: { updated: 3, total: 3 } });
    expect(w.events("Restarted")).toHaveLength(3);
    expect(w.events("Restarted")[0]).toMatch(/^Restarting shop-2: pod template \w+ -> \w+/);
  });

  test("sizes online options for the current pod's memory, not for the memory after the restart", async () => {
    await w.createReadyCluster();
    w.applySpec({ resources: { requests: { memory: "8Gi" } } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    const last = [...w.agents.intents.values()].map((intents) => intents.at(-1)?.onlineConfig);
    const pools = last.map((config) => config?.["innodb_buffer_pool_size"]);
    expect(pools).toEqual(Array(3).fill(String(512 * 1024 ** 2)));
  });

  test("reports a rejected switchover and does not restart the primary", async () => {
    await w.createReadyCluster({ instances: 1, config: { innodb_page_cleaners: 1 } }, ["shop-0"]);
    w.applySpec({ instances: 2 });
    await w.run();
    w.syncStatefulSets();
    w.simulateHealthyMembers(["shop-0", "shop-1"]);
    await w.run();
    w.agents.transferAnswer = { accepted: false, reason: "shop-1 lags by 4 s" };
    const pod = w.kube.find("Pod retail/shop-0-0")!;
    const annotations = { ...pod.metadata.annotations, "porpoise.dev/revision": "old" };
    w.kube.put({ ...pod, metadata: { ...pod.metadata, annotations } });
    w.syncStatefulSets();
    w.simulateHealthyMembers(["shop-0", "shop-1"]);
    for (const name of ["shop-0", "shop-1"]) {
      const one = w.kube.find(`Pod retail/${name}-0`)!;
      const config = { "porpoise.dev/config": JSON.stringify(w.cluster().status?.effective) };
      w.kube.put({
        ...one,
        metadata: { ...one.metadata, annotations: { ...one.metadata.annotations, ...config } },
      });
    }
    await w.run();
    expect(w.cluster().status?.rollout?.waitingFor).toBe("shop-0 to switch over: shop-1 lags by 4 s");
    expect(podNames()).toEqual([]);
  });

  test("with onDelete, reports the pending restarts, restarts nothing and stays Ready", async () => {
    await w.createReadyCluster();
    w.applySpec({ image: "other", update: { strategy: "onDelete" } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    w.syncStatefulSets();
    await w.run();
    expect(podNames()).toEqual([]);
    expect(w.cluster().status?.phase).toBe("Ready");
    expect(w.condition("ConfigApplied").message).toContain("update.strategy is onDelete, delete the pods");
  });
});

test.each([
  [
    "update.agent: now updates the agents one at a time, the primary's last",
    "now" as const,
    ["renew shop-2 new", "renew shop-1 new", "renew shop-0 new"],
  ],
  ["by default, a Porpoise upgrade does not update running agents", undefined, []],
])("%s", async (_, agent, asked) => {
  await w.createReadyCluster(agent === undefined ? {} : { update: { agent } });
  const bundle = { code: Buffer.from("agent"), sha256: "new" };
  w.ports = { ...w.ports, bundle };
  const runsOld = (...names: string[]) =>
    SAMPLE_VOTER_NAMES.forEach((name) => {
      const sha256 = names.includes(name) ? "old" : "new";
      w.agents.members.set(name, { ...w.agents.members.get(name)!, bundle: { sha256 } });
    });
  for (const left of [["shop-0", "shop-1", "shop-2"], ["shop-0", "shop-1"], ["shop-0"], []]) {
    runsOld(...left);
    await w.run();
    await w.run(); // A second reconciliation must not send the bundle again.
  }
  expect(w.agents.asked).toEqual(asked);
});
