/** Tests the switchover operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
});

const listAgentRequests = () => harness.agents.requests;

test("requests the switchover once, and records the result, duration and event when the target is the primary", async () => {
  harness.createOperation("act", { type: "switchover", switchover: { to: "shop-2" } });
  await harness.reconcile();
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  expect(harness.status("act")).toMatchObject({
    phase: "Running",
    progress: "1/2",
    before: { primary: "shop-0", term: "1" },
  });
  await harness.reconcile();
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  expect(harness.getProgressMessage("act")).toBe("Waiting for a new primary.");
  harness.electPrimary("shop-2", 2);
  await harness.reconcile();
  expect(harness.steps("act")).toEqual(["hand over Succeeded", "open Succeeded"]);
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    progress: "2/2",
    duration: "2s",
    result: "Switched over from shop-0 to shop-2 in term 2. Writes resumed 0.21 s after the election began.",
  });
  const conditions = harness
    .status("act")
    .conditions?.map(({ type, status, reason }) => `${type} ${status} ${reason}`);
  expect(conditions).toEqual(["Complete True AsExpected", "Failed False AsExpected"]);
  expect(harness.events("Succeeded")).toHaveLength(1);
  expect(harness.getOperation("act")?.metadata).toHaveProperty("ownerReferences");
  await harness.reconcile();
  expect(listAgentRequests()).toHaveLength(1);
});

test("the controller pauses only right after the primary accepts a switchover", async () => {
  harness.createOperation("act", { type: "switchover" });
  expect(await harness.reconcile()).toEqual({ requeueAfterMs: 2_000, isStrictDelay: true });
  expect((await harness.reconcile())?.isStrictDelay).toBeUndefined();
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  harness.agents.switchoverResponse = { accepted: false, reason: "no replica follows" };
  harness.createOperation("next", { type: "switchover" });
  expect((await harness.reconcile())?.isStrictDelay).toBeUndefined();
  expect(listAgentRequests()).toEqual(["transfer shop-0", "transfer shop-1"]);
});

test("a switchover that the agent rejects fails with the agent's reason", async () => {
  harness.agents.switchoverResponse = {
    accepted: false,
    reason: "shop-2 lags by 12.3 s; writers would wait for as long (limit 2.0 s)",
  };
  harness.createOperation("act", { type: "switchover", switchover: { to: "shop-2" } });
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "shop-2 lags by 12.3 s; writers would wait for as long (limit 2.0 s).",
  });
  const condition = harness.status("act").conditions?.[1];
  expect(condition).toMatchObject({ type: "Failed", status: "True", reason: "Refused" });
  expect(harness.steps("act")).toEqual(["hand over Failed", "open Skipped"]);
  expect(harness.events("Failed")).toHaveLength(1);
});

test("requests only one switchover when two controllers reconcile concurrently", async () => {
  harness.createOperation("act", { type: "switchover" });
  const both = await Promise.allSettled([harness.reconcile(), harness.reconcile()]);
  expect(both.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Succeeded");
});

test("does not repeat the switchover when the controller restarts before recording the response", async () => {
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcile();
  // Simulates the loss of the status update that followed the response.
  const act = harness.getOperation("act")!;
  const steps = [
    { name: "hand over", phase: "Running", startTime: "2026-11-21T12:00:04Z" },
    { name: "open", phase: "Pending" },
  ];
  harness.kube.putStatus(act, { ...act.status, steps });
  harness.restartController();
  await harness.sweep();
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    result: expect.stringMatching(/^Switched over from shop-0 to shop-1/),
  });
});

test("a rejection that follows an unanswered request does not fail the switchover", async () => {
  const { agents } = harness;
  const transfer = agents.transfer.bind(agents);
  agents.transfer = async () => {
    throw new Error("no answer in time");
  };
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for the primary to confirm the switchover: no answer in time.",
  );
  agents.transfer = transfer;
  agents.switchoverResponse = { accepted: false, reason: "shop-0 is quiescing; try again when it is open" };
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Running");
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Succeeded");
});

test("a switchover fails and names the new primary when a different instance is elected", async () => {
  harness.createOperation("act", { type: "switchover", switchover: { to: "shop-2" } });
  await harness.reconcile();
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "The switchover that started in term 1 failed: shop-1 was elected in term 2 instead of shop-2.",
  });
});

test("an accepted switchover fails if the primary has not changed after 30 seconds", async () => {
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcile();
  harness.nowMs += 31_000;
  await harness.reconcile();
  expect(harness.status("act").result).toMatch(
    /^shop-0 accepted the switchover but is still the primary in term 1/,
  );
});

test("a switchover waits for a primary until it times out", async () => {
  harness.agents.members.clear();
  harness.createOperation("act", { type: "switchover", timeout: "1m" });
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Queued");
  expect(harness.getProgressMessage("act")).toBe("Waiting for a primary.");
  harness.nowMs += 60_000;
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "Timed out after 1m while waiting for a primary. The operation never started.",
  });
  expect(harness.status("act").conditions?.[1]?.reason).toBe("TimedOut");
});

test("a switchover completes if it is cancelled after the primary has accepted it", async () => {
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcile();
  harness.cancel("act");
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Running");
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("act").phase).toBe("Succeeded");
});

test("a switchover waits for a long transaction, and records it if it is interrupted", async () => {
  const reason = "the transaction of connection 5 has 60 s left to finish";
  harness.agents.switchoverResponse = { accepted: false, waits: true, reason };
  harness.createOperation("act", { type: "switchover" });
  await harness.reconcileTimes(2);
  expect(harness.steps("act")).toEqual(["hand over Pending", "open Pending"]);
  expect(harness.getProgressMessage("act")).toBe(`Waiting for a safe point to switch over: ${reason}.`);
  harness.agents.switchoverResponse = { accepted: true, term: 1, loses: "the transaction of connection 5" };
  await harness.reconcile();
  harness.electPrimary("shop-1", 2);
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({ phase: "Succeeded" });
  expect(harness.status("act").steps?.[0]?.message).toBe("Interrupted: the transaction of connection 5");
});
