/** Tests `kubectl rollout restart statefulset` with full reconciles. */
import { beforeEach, expect, test } from "vitest";
import { SAMPLE_VOTER_NAMES, ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

const KUBECTL_RESTARTED_AT = "kubectl.kubernetes.io/restartedAt";

let harness: ClusterTestHarness;
beforeEach(async () => {
  harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  harness.kube.calls.length = 0;
});

const listDeletedPods = () =>
  harness.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));

/** Patches the instances' StatefulSets as kubectl does, and lets Kubernetes observe the change. */
async function restart(at: string, ...names: string[]): Promise<void> {
  for (const set of harness.kube.all("StatefulSet")) {
    if (!names.includes(set.metadata.name)) continue;
    const annotations = { [KUBECTL_RESTARTED_AT]: at };
    harness.kube.update(set, { spec: { template: { metadata: { annotations } } } });
  }
  await next();
}

async function next(): Promise<void> {
  await harness.reconcile();
  harness.syncStatefulSets();
}

test("restarts each instance once: the replicas in turn, and the primary after a switchover", async () => {
  await restart("2026-11-21T12:00:00Z", ...SAMPLE_VOTER_NAMES);
  await next();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(harness.events("Restarted")).toEqual(["Restarting shop-2: requested by kubectl rollout restart."]);
  await next();
  await next();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0"]);
  expect(harness.agents.requests).toEqual(["transfer shop-0"]);
  harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
  await next();
  await next();
  await next();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("restarts a single instance on every request, regardless of update.strategy", async () => {
  harness.applySpec({ update: { strategy: "onDelete" } });
  harness.simulateHealthyMembers();
  await restart("2026-11-21T12:00:00Z", "shop-1");
  await next();
  await next();
  expect(listDeletedPods()).toEqual(["shop-1-0"]);
  await restart("2026-11-21T13:00:00Z", "shop-1");
  await next();
  expect(listDeletedPods()).toEqual(["shop-1-0", "shop-1-0"]);
});
