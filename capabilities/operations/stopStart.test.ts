/** Tests the stop and start operations through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
});

const stopped = () => harness.cluster().spec.stopped;

function removeAllPods(): void {
  SAMPLE_VOTER_NAMES.forEach((name) => harness.kube.objects.delete(`Pod retail/${name}-0`));
  harness.agents.members.clear();
}

async function stop(): Promise<void> {
  harness.createOperation("stop", { type: "stop" });
  await harness.reconcileTimes(2);
  removeAllPods();
  await harness.reconcileTimes(3);
}

test("stop sets spec.stopped and succeeds when all pods are deleted", async () => {
  harness.createOperation("stop", { type: "stop" });
  await harness.reconcile();
  expect(stopped()).toBe(true);
  expect(harness.status("stop")).toMatchObject({ phase: "Running", before: { stopped: "false" } });
  await harness.reconcile();
  expect(harness.steps("stop")).toEqual(["set spec.stopped: true Succeeded", "pods go Running"]);
  expect(harness.getProgressMessage("stop")).toMatch(/^Waiting for shop-0/);
  removeAllPods();
  await harness.reconcile();
  expect(harness.status("stop")).toMatchObject({
    phase: "Succeeded",
    result: "Stopped the cluster. Its pods were deleted, and its volumes are kept.",
  });
});

test("the stop operation and the cluster report the same wait in every reconciliation", async () => {
  harness.createOperation("stop", { type: "stop" });
  await harness.reconcile();
  for (let run = 0; run < 4; run += 1) {
    await harness.reconcile();
    const { message = "" } = harness.condition("Reconciling");
    expect(harness.getProgressMessage("stop")).toBe(
      message.replace(/^Stopping the cluster: waiting/, "Waiting"),
    );
  }
});

test.each([
  { site: { phase: "follows", epoch: 0 } },
  { site: { phase: "returns", epoch: 1 } },
  { refusesWrites: true },
])("start does not claim that a primary with %j accepts writes", async (status) => {
  await stop();
  harness.createOperation("start", { type: "start" });
  await harness.reconcileTimes(2);
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  harness.agents.updateMember("shop-0", status);
  await harness.reconcile();
  expect(harness.status("start").result).toBe(
    "Started the cluster: shop-0 is the read-only primary in term 1.",
  );
});

test("start succeeds when all instances are ready", async () => {
  await stop();
  harness.createOperation("start", { type: "start" });
  await harness.reconcile();
  expect(stopped()).toBe(false);
  await harness.reconcile();
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  harness.agents.members.delete("shop-2");
  await harness.reconcile();
  expect(harness.getProgressMessage("start")).toMatch(/^Waiting for shop-2 to become ready/);
  harness.simulateHealthyMembers();
  await harness.reconcile();
  expect(harness.status("start")).toMatchObject({
    phase: "Succeeded",
    result: "Started the cluster: shop-0 accepts writes in term 1.",
  });
});

test("a stop that times out is reverted", async () => {
  harness.createOperation("stop", { type: "stop", timeout: "5m" });
  await harness.reconcile();
  harness.nowMs += 300_000;
  await harness.reconcile();
  expect(stopped()).toBe(false);
  expect(harness.status("stop")).toMatchObject({
    phase: "Failed",
    result: expect.stringMatching(/^Timed out after 5m while waiting for /),
  });
});

test("a start that times out is reverted unless the cluster accepts writes", async () => {
  await stop();
  harness.createOperation("start", { type: "start", timeout: "5m" });
  await harness.reconcile();
  harness.nowMs += 300_000;
  await harness.reconcile();
  expect(stopped()).toBe(true);
  harness.createOperation("again", { type: "start", timeout: "5m" });
  await harness.reconcileTimes(2);
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  harness.agents.members.delete("shop-2");
  harness.nowMs += 300_000;
  await harness.reconcile();
  expect(stopped()).toBe(false);
  expect(harness.status("again").phase).toBe("Failed");
});

test("cancelling a stop reverts spec.stopped", async () => {
  harness.createOperation("stop", { type: "stop" });
  await harness.reconcile();
  harness.cancel("stop");
  await harness.reconcile();
  expect(stopped()).toBe(false);
  expect(harness.status("stop")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled: spec.stopped was reverted to false.",
  });
});

test("stop fails and leaves spec.stopped alone when another client resets it", async () => {
  harness.createOperation("stop", { type: "stop" });
  await harness.reconcileTimes(2);
  await harness.reconcileSpec({ stopped: false });
  expect(stopped()).toBe(false);
  expect(harness.status("stop").result).toBe(
    "Another client set spec.stopped to false during the operation.",
  );
});

test("a stop resumes when the controller restarts after setting spec.stopped", async () => {
  harness.createOperation("stop", { type: "stop" });
  await harness.reconcile();
  harness.restartController();
  await harness.sweep();
  await harness.reconcile();
  expect(harness.steps("stop")[0]).toBe("set spec.stopped: true Succeeded");
});

test("a running restart operation fails when spec.stopped is set", async () => {
  harness.createOperation("act", { type: "restart" });
  await harness.reconcile();
  await harness.reconcileSpec({ stopped: true });
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "shop was stopped during the operation.",
  });
});

test.each([
  ["Succeeded", { "shop-1": { applierError: "error 3819" } }],
  ["Failed", { "shop-0": {}, "shop-1": { errant: "u:1" }, "shop-2": { errant: "u:2" } }],
])("start ends as %s with the next step if the members report %j", async (phase, reports) => {
  await stop();
  harness.createOperation("start", { type: "start" });
  await harness.reconcileTimes(2);
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  for (const [name, report] of Object.entries(reports))
    harness.agents.updateMember(name, { ...report, ready: false, rebuildsInPlace: true });
  await harness.reconcileTimes(3);
  expect(harness.status("start")).toMatchObject({
    phase,
    result: expect.stringMatching(
      /shop-1 needs a rebuild\..* Run: kubectl porpoise rebuild shop-1 -n retail/,
    ),
  });
  expect(stopped()).toBe(false);
});
