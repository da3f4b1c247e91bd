/**
 * A pod is not restarted while an unmanaged object has a name that the pod needs. Pods that do not need the
 * object are unaffected.
 */
import { beforeEach, expect, test } from "vitest";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;

beforeEach(() => {
  harness = new ClusterTestHarness();
});

const restarted = () => harness.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));
const waitsFor = () => harness.cluster().status?.rollout?.waitingFor;

const resources = { requests: { memory: "2Gi" } };

/** Replaces a Service with an unmanaged one and changes the spec. By default, every pod gets more memory. */
async function changeSpecWithConflict(
  service: string,
  { before = {}, change = { resources } }: { before?: object; change?: object } = {},
): Promise<void> {
  const readReplicas = [{ name: "eu" }];
  await harness.createReadyCluster({ readReplicas, ...before });
  const metadata = { name: service, namespace: "retail", uid: "foreign", labels: { app: "web" } };
  harness.kube.put({ apiVersion: "v1", kind: "Service", metadata });
  harness.nowMs += 30_000;
  harness.applySpec({ readReplicas, ...change });
  harness.simulateHealthyMembers();
  await harness.reconcile();
  harness.syncStatefulSets();
}

test("a conflict on a pool's Service blocks the restart of the pool but not of the voters", async () => {
  await changeSpecWithConflict("shop-eu");
  for (const pod of ["shop-2-0", "shop-1-0"]) {
    await harness.reconcile();
    expect(restarted().at(-1)).toBe(pod);
    harness.syncStatefulSets();
  }
  await harness.reconcile();
  expect(harness.agents.requests).toEqual(["transfer shop-0"]);
  harness.simulateHealthyMembers(["shop-1", "shop-0", "shop-2"]);
  await harness.reconcile();
  harness.syncStatefulSets();
  await harness.reconcile();
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
  expect(waitsFor()).toBe(
    "the name conflict with Service retail/shop-eu to be resolved, because it blocks shop-eu-0",
  );
});

test("a pool that has no pod because of a Service conflict does not block the voters", async () => {
  await changeSpecWithConflict("shop-eu");
  harness.kube.objects.delete("Pod retail/shop-eu-0-0");
  harness.agents.members.delete("shop-eu-0");
  await harness.reconcile();
  expect(restarted()).toEqual(["shop-2-0"]);
});

test("a conflict on the primary Service blocks all restarts and is reported", async () => {
  await changeSpecWithConflict("shop-primary");
  await harness.reconcile();
  expect(restarted()).toEqual([]);
  expect(waitsFor()).toBe(
    "the name conflict with Service retail/shop-primary to be resolved, because it blocks shop-0",
  );
});

test("a pool is restarted once the conflicting Service is deleted", async () => {
  await changeSpecWithConflict("shop-eu");
  harness.kube.objects.delete("Service retail/shop-eu");
  await harness.reconcile();
  harness.syncStatefulSets();
  await harness.reconcile();
  expect(restarted()).toEqual(["shop-eu-0-0"]);
});

test("a blocked pool does not prevent agent updates", async () => {
  const update = { agent: "now" } as const;
  await changeSpecWithConflict("shop-eu", {
    before: { update },
    change: { update, readReplicas: [{ name: "eu", resources }] },
  });
  harness.agents.updateAllMembers({ bundle: { sha256: "old" } });
  harness.dependencies = { ...harness.dependencies, bundle: { code: Buffer.from("agent"), sha256: "new" } };
  await harness.reconcile();
  expect(restarted()).toEqual([]);
  expect(harness.agents.requests).toHaveLength(1);
  expect(harness.agents.requests[0]).toMatch(/^renew shop-/);
});
