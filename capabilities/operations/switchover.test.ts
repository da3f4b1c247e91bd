/** Tests the switchover operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";

let w: OperationTestHarness;

beforeEach(async () => {
  w = new OperationTestHarness();
  await w.createReadyCluster();
});

const listAgentRequests = () => w.agents.asked;

test("requests the switchover once, and records the result, duration and event when the target is the primary", async () => {
  w.createOperation("act", { type: "switchover", switchover: { to: "shop-2" } });
  await w.run();
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  expect(w.status("act")).toMatchObject({
    phase: "Running",
    progress: "1/2",
    before: { primary: "shop-0", term: "1" },
  });
  await w.run();
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  expect(w.getProgressMessage("act")).toBe("Waiting for a new primary.");
  w.electPrimary("shop-2", 2);
  await w.run();
  expect(w.steps("act")).toEqual(["hand over Succeeded", "open Succeeded"]);
  expect(w.status("act")).toMatchObject({
    phase: "Succeeded",
    progress: "2/2",
    duration: "2s",
    result: "Switched over from shop-0 to shop-2 in term 2. Writes resumed 0.21 s after the election began.",
  });
  const conditions = w
    .status("act")
    .conditions?.map(({ type, status, reason }) => `${type} ${status} ${reason}`);
  expect(conditions).toEqual(["Complete True AsExpected", "Failed False AsExpected"]);
  expect(w.events("Succeeded")).toHaveLength(1);
  expect(w.getOperation("act")?.metadata).toHaveProperty("ownerReferences");
  await w.run();
  expect(listAgentRequests()).toHaveLength(1);
});

test("the controller pauses only right after the primary accepts a switchover", async () => {
  w.createOperation("act", { type: "switchover" });
  expect(await w.run()).toEqual({ requeueAfterMs: 2_000, isPause: true });
  expect((await w.run())?.isPause).toBeUndefined();
  w.electPrimary("shop-1", 2);
  await w.run();
  w.agents.transferAnswer = { accepted: false, reason: "no replica follows" };
  w.createOperation("next", { type: "switchover" });
  expect((await w.run())?.isPause).toBeUndefined();
  expect(listAgentRequests()).toEqual(["transfer shop-0", "transfer shop-1"]);
});

test("a switchover that the agent rejects fails with the agent's reason", async () => {
  w.agents.transferAnswer = {
    accepted: false,
    reason: "shop-2 lags by 12.3 s; writers would wait for as long (limit 2.0 s)",
  };
  w.createOperation("act", { type: "switchover", switchover: { to: "shop-2" } });
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "shop-2 lags by 12.3 s; writers would wait for as long (limit 2.0 s).",
  });
  expect(w.status("act").conditions?.[1]).toMatchObject({
    type: "Failed",
    status: "True",
    reason: "Refused",
  });
  expect(w.steps("act")).toEqual(["hand over Failed", "open Skipped"]);
  expect(w.events("Failed")).toHaveLength(1);
});

test("requests only one switchover when two controllers reconcile concurrently", async () => {
  w.createOperation("act", { type: "switchover" });
  const both = await Promise.allSettled([w.run(), w.run()]);
  expect(both.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(w.status("act").phase).toBe("Succeeded");
});

test("does not repeat the switchover when the controller restarts before recording the response", async () => {
  w.createOperation("act", { type: "switchover" });
  await w.run();
  // Simulates the loss of the status update that followed the response.
  const act = w.getOperation("act")!;
  const steps = [
    { name: "hand over", phase: "Running", startTime: "2026-11-21T12:00:04Z" },
    { name: "open", phase: "Pending" },
  ];
  w.kube.put({ ...act, status: { ...act.status, steps } } as never);
  w.restartController();
  await w.sweep();
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(listAgentRequests()).toEqual(["transfer shop-0"]);
  expect(w.status("act")).toMatchObject({
    phase: "Succeeded",
    result: expect.stringMatching(/^Switched over from shop-0 to shop-1/),
  });
});

test("a rejection that follows an unanswered request does not fail the switchover", async () => {
  const { agents } = w;
  const transfer = agents.transfer.bind(agents);
  agents.transfer = async () => {
    throw new Error("no answer in time");
  };
  w.createOperation("act", { type: "switchover" });
  await w.run();
  expect(w.getProgressMessage("act")).toBe(
    "Waiting for the primary to confirm the switchover: no answer in time.",
  );
  agents.transfer = transfer;
  agents.transferAnswer = { accepted: false, reason: "shop-0 is quiescing; try again when it is open" };
  await w.run();
  expect(w.status("act").phase).toBe("Running");
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(w.status("act").phase).toBe("Succeeded");
});

test("a switchover fails and names the new primary when a different instance is elected", async () => {
  w.createOperation("act", { type: "switchover", switchover: { to: "shop-2" } });
  await w.run();
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "The switchover that started in term 1 failed: shop-1 was elected in term 2 instead of shop-2.",
  });
});

test("an accepted switchover fails if the primary has not changed after 30 seconds", async () => {
  w.createOperation("act", { type: "switchover" });
  await w.run();
  w.nowMs += 31_000;
  await w.run();
  expect(w.status("act").result).toMatch(
    /^shop-0 accepted the switchover but is still the primary in term 1/,
  );
});

test("a switchover waits for a primary until it times out", async () => {
  w.agents.members.clear();
  w.createOperation("act", { type: "switchover", timeout: "1m" });
  await w.run();
  expect(w.status("act").phase).toBe("Queued");
  expect(w.getProgressMessage("act")).toBe("Waiting for a primary.");
  w.nowMs += 60_000;
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "Timed out after 1m while waiting for a primary. The operation never started.",
  });
  expect(w.status("act").conditions?.[1]?.reason).toBe("TimedOut");
});

test("a switchover completes if it is cancelled after the primary has accepted it", async () => {
  w.createOperation("act", { type: "switchover" });
  await w.run();
  w.cancel("act");
  await w.run();
  expect(w.status("act").phase).toBe("Running");
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(w.status("act").phase).toBe("Succeeded");
});

test("a switchover waits for a long transaction, and records it if it is interrupted", async () => {
  const reason = "the transaction of connection 5 has 60 s left to finish";
  w.agents.transferAnswer = { accepted: false, waits: true, reason };
  w.createOperation("act", { type: "switchover" });
  await w.run();
  await w.run();
  expect(w.steps("act")).toEqual(["hand over Pending", "open Pending"]);
  expect(w.getProgressMessage("act")).toBe(`Waiting for a safe point to switch over: ${reason}.`);
  w.agents.transferAnswer = { accepted: true, term: 1, loses: "the transaction of connection 5" };
  await w.run();
  w.electPrimary("shop-1", 2);
  await w.run();
  expect(w.status("act")).toMatchObject({ phase: "Succeeded" });
  expect(w.status("act").steps?.[0]?.message).toBe("Interrupted: the transaction of connection 5");
});
