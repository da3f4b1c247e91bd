/** Tests the rebuild operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  ["shop-0", "shop-1", "shop-2"].forEach((name) => putClaim(name, "old"));
  harness.kube.calls.length = 0;
});

function putClaim(instance: string, uid: string): void {
  const metadata = { name: `data-${instance}-0`, namespace: "retail", uid: `${uid}-${instance}` };
  harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
}

const removed = () => harness.kube.calls.filter((call) => call.startsWith("delete "));

/**
 * Simulates Kubernetes re-creating the volume and the pod. The agent is a new member that is not ready yet.
 */
function recreateInstance(name: string): void {
  putClaim(name, "new");
  harness.nowMs += 1_000;
  harness.syncStatefulSets();
  const memberId = `${name}.2`;
  harness.agents.updateMember(name, { memberId, ready: false, mysqld: "cloning", phase: "cloning" });
}

/** Simulates the leader replacing the old member with the new one. */
function join(name: string): void {
  const voters = ["shop-0", "shop-1", "shop-2"].map((one) => (one === name ? `${one}.2` : `${one}.1`));
  for (const [key, member] of harness.agents.members) {
    const configuration = { ...member.configuration!, voters };
    harness.agents.members.set(key, {
      ...member,
      configuration,
      ...(key === name && { ready: true, mysqld: "running", phase: "follows" }),
    });
  }
}

test("rebuild deletes the volume and the pod, and succeeds when the new member is a voter", async () => {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  await harness.reconcile();
  expect(removed()).toEqual([
    "delete PersistentVolumeClaim retail/data-shop-2-0",
    "delete Pod retail/shop-2-0",
  ]);
  expect(harness.status("act").before).toMatchObject({
    "shop-2.member": "shop-2.1",
    "shop-2.volume": "old-shop-2",
  });
  recreateInstance("shop-2");
  await harness.reconcile();
  expect(harness.steps("act")).toEqual(["empty shop-2 Succeeded", "clone shop-2 Running"]);
  expect(harness.getProgressMessage("act")).toBe("Waiting for shop-2 to become ready (cloning).");
  join("shop-2");
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    progress: "2/2",
    result: "Rebuilt shop-2 by cloning another instance.",
  });
  expect(removed()).toHaveLength(2);
});

test("rebuild deletes nothing twice when the controller restarts", async () => {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  await harness.reconcile();
  harness.restartController();
  await harness.sweep();
  recreateInstance("shop-2");
  await harness.reconcile();
  harness.restartController();
  await harness.sweep();
  await harness.reconcile();
  expect(removed()).toHaveLength(2);
});

test("rebuild still deletes the pod when the controller restarts after deleting the volume", async () => {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  const pod = harness.kube.find("Pod retail/shop-2-0")!;
  await harness.reconcile();
  // Kubernetes keeps a volume that a pod uses.
  putClaim("shop-2", "old");
  harness.kube.put(pod);
  harness.restartController();
  await harness.sweep();
  await harness.reconcile();
  expect(harness.kube.find("Pod retail/shop-2-0")).toBeUndefined();
});

test("rebuilds one instance at a time", async () => {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2", "shop-1"] } });
  await harness.reconcile();
  recreateInstance("shop-2");
  await harness.reconcile();
  expect(removed()).toHaveLength(2);
  join("shop-2");
  await harness.reconcile();
  expect(removed()).toHaveLength(4);
  expect(harness.status("act").progress).toBe("2/4");
});

test("rebuild fails if the instance has become the primary", async () => {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-0"] } });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "shop-0 cannot be rebuilt because it is the primary. Switch over first.",
  });
  expect(removed()).toEqual([]);
});

test("rebuilding an instance with errant transactions requires acceptLoss", async () => {
  harness.agents.updateMember("shop-2", { errant: "u:7" });
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  await harness.reconcile();
  expect(harness.status("act").result).toBe(
    "shop-2 has errant transactions (u:7) that exist on no other instance. Save any data that you need, then set acceptLoss: true.",
  );
  harness.createOperation("sure", { type: "rebuild", rebuild: { instances: ["shop-2"], acceptLoss: true } });
  await harness.reconcile();
  expect(removed()).toHaveLength(2);
});

test("rebuild waits while the instance is needed for quorum, even with force", async () => {
  const quorum = { voters: 3, needed: 2, alive: 2 };
  harness.agents.updateMember("shop-0", { quorum });
  harness.agents.members.delete("shop-1");
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] }, force: true });
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for enough healthy voters to keep quorum without shop-2. Repair shop-1 first.",
  );
  expect(removed()).toEqual([]);
});

test("rebuild waits for the other instances to become ready", async () => {
  harness.agents.updateMember("shop-1", { ready: false, phase: "is slow" });
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe("Waiting for shop-1 to become ready (is slow).");
  expect(removed()).toEqual([]);
});

function foreignService(name: string): void {
  const metadata = { name, namespace: "retail", uid: "foreign", labels: { app: "web" } };
  harness.kube.put({ apiVersion: "v1", kind: "Service", metadata });
  harness.nowMs += 30_000;
}

test("rebuild waits while an unmanaged Service has a name that the pod needs, even with force", async () => {
  foreignService("shop-primary");
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] }, force: true });
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for the name conflict with Service retail/shop-primary to be resolved, because it blocks shop-2.",
  );
  // Only the alias that would lead to the unmanaged Service is deleted.
  expect(removed()).toEqual(["delete Service retail/shop"]);
});

test("a pool whose restart is blocked by a Service conflict does not delay the rebuild of a voter", async () => {
  const readReplicas = [{ name: "eu" }];
  harness.applySpec({ readReplicas });
  harness.simulateHealthyMembers();
  await harness.reconcile();
  harness.syncStatefulSets();
  foreignService("shop-eu");
  harness.applySpec({ readReplicas: [{ name: "eu", resources: { requests: { memory: "2Gi" } } }] });
  harness.simulateHealthyMembers();
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  await harness.reconcile();
  expect(harness.cluster().status?.rollout?.waitingFor).toContain("Service retail/shop-eu");
  expect(removed()).toContain("delete Pod retail/shop-2-0");
});

test("rebuild explains how to delete a pod that is stuck terminating on a lost node", async () => {
  harness.agents.members.delete("shop-2");
  const pod = harness.kube.find("Pod retail/shop-2-0")!;
  const terminating = { ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" } };
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2"] } });
  await harness.reconcile();
  putClaim("shop-2", "old");
  harness.kube.put(terminating);
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toContain(
    "if its node is permanently lost, run: kubectl delete pod shop-2-0 --force",
  );
});

test("a cancelled rebuild finishes the current instance and skips the others", async () => {
  harness.createOperation("act", { type: "rebuild", rebuild: { instances: ["shop-2", "shop-1"] } });
  await harness.reconcile();
  harness.cancel("act");
  recreateInstance("shop-2");
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Running");
  join("shop-2");
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled after rebuilding 1 of 2 instances.",
  });
  expect(removed()).toHaveLength(2);
});
