/** Tests the stop and start operations through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import { SAMPLE_VOTER_NAMES } from "../../test/kit/controller/clusterHarness";

let w: OperationTestHarness;

beforeEach(async () => {
  w = new OperationTestHarness();
  await w.createReadyCluster();
});

const stopped = () => w.cluster().spec.stopped;

function removeAllPods(): void {
  SAMPLE_VOTER_NAMES.forEach((name) => w.kube.objects.delete(`Pod retail/${name}-0`));
  w.agents.members.clear();
}

async function stop(): Promise<void> {
  w.createOperation("stop", { type: "stop" });
  await w.run();
  await w.run();
  removeAllPods();
  await w.run();
  await w.run();
  await w.run();
}

test("stop sets spec.stopped and succeeds when all pods are deleted", async () => {
  w.createOperation("stop", { type: "stop" });
  await w.run();
  expect(stopped()).toBe(true);
  expect(w.status("stop")).toMatchObject({ phase: "Running", before: { stopped: "false" } });
  await w.run();
  expect(w.steps("stop")).toEqual(["set spec.stopped: true Succeeded", "pods go Running"]);
  expect(w.getProgressMessage("stop")).toMatch(/^Waiting for shop-0/);
  removeAllPods();
  await w.run();
  expect(w.status("stop")).toMatchObject({
    phase: "Succeeded",
    result: "Stopped the cluster. Its pods were deleted, and its volumes are kept.",
  });
});

test("the stop operation and the cluster report the same wait in every reconciliation", async () => {
  w.createOperation("stop", { type: "stop" });
  await w.run();
  for (let run = 0; run < 4; run += 1) {
    await w.run();
    const { message = "" } = w.condition("Reconciling");
    expect(w.getProgressMessage("stop")).toBe(message.replace(/^Stopping the cluster: waiting/, "Waiting"));
  }
});

test("start succeeds when all instances are ready", async () => {
  await stop();
  w.createOperation("start", { type: "start" });
  await w.run();
  expect(stopped()).toBe(false);
  await w.run();
  w.syncStatefulSets();
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  w.agents.members.delete("shop-2");
  await w.run();
  expect(w.getProgressMessage("start")).toMatch(/^Waiting for shop-2 to become ready/);
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  await w.run();
  expect(w.status("start")).toMatchObject({
    phase: "Succeeded",
    result: "Started the cluster: shop-0 accepts writes in term 1.",
  });
});

test("a stop that times out is reverted", async () => {
  w.createOperation("stop", { type: "stop", timeout: "5m" });
  await w.run();
  w.nowMs += 300_000;
  await w.run();
  expect(stopped()).toBe(false);
  expect(w.status("stop")).toMatchObject({
    phase: "Failed",
    result: expect.stringMatching(/^Timed out after 5m while waiting for /),
  });
});

test("a start that times out is reverted unless the cluster accepts writes", async () => {
  await stop();
  w.createOperation("start", { type: "start", timeout: "5m" });
  await w.run();
  w.nowMs += 300_000;
  await w.run();
  expect(stopped()).toBe(true);
  w.createOperation("again", { type: "start", timeout: "5m" });
  await w.run();
  await w.run();
  w.syncStatefulSets();
  w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
  w.agents.members.delete("shop-2");
  w.nowMs += 300_000;
  await w.run();
  expect(stopped()).toBe(false);
  expect(w.status("again").phase).toBe("Failed");
});

test("cancelling a stop reverts spec.stopped", async () => {
  w.createOperation("stop", { type: "stop" });
  await w.run();
  w.cancel("stop");
  await w.run();
  expect(stopped()).toBe(false);
  expect(w.status("stop")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled: spec.stopped was reverted to false.",
  });
});

test("stop fails and leaves spec.stopped alone when another client resets it", async () => {
  w.createOperation("stop", { type: "stop" });
  await w.run();
  await w.run();
  w.applySpec({ stopped: false });
  await w.run();
  expect(stopped()).toBe(false);
  expect(w.status("stop").result).toBe("Another client set spec.stopped to false during the operation.");
});

test("a stop resumes when the controller restarts after setting spec.stopped", async () => {
  w.createOperation("stop", { type: "stop" });
  await w.run();
  w.restartController();
  await w.sweep();
  await w.run();
  expect(w.steps("stop")[0]).toBe("set spec.stopped: true Succeeded");
});

test("a running restart operation fails when spec.stopped is set", async () => {
  w.createOperation("act", { type: "restart" });
  await w.run();
  w.applySpec({ stopped: true });
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "shop was stopped during the operation.",
  });
});
