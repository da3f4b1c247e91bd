/** Tests the stop and start operations through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { PlayedOperations } from "../../testkit/controller/playedOperations";
import { VOTERS } from "../../testkit/controller/playedCluster";

let w: PlayedOperations;

beforeEach(async () => {
  w = new PlayedOperations();
  await w.ready();
});

const stopped = () => w.cluster().spec.stopped;

function goDown(): void {
  VOTERS.forEach((name) => w.kube.objects.delete(`Pod retail/${name}-0`));
  w.agents.members.clear();
}

async function stop(): Promise<void> {
  w.ask("stop", { type: "stop" });
  await w.run();
  await w.run();
  goDown();
  await w.run();
  await w.run();
  await w.run();
}

test("stop sets spec.stopped and succeeds when all pods are deleted", async () => {
  w.ask("stop", { type: "stop" });
  await w.run();
  expect(stopped()).toBe(true);
  expect(w.status("stop")).toMatchObject({ phase: "Running", before: { stopped: "false" } });
  await w.run();
  expect(w.steps("stop")).toEqual(["set spec.stopped: true Succeeded", "pods go Running"]);
  expect(w.waits("stop")).toMatch(/^Waiting for shop-0/);
  goDown();
  await w.run();
  expect(w.status("stop")).toMatchObject({
    phase: "Succeeded",
    result: "Stopped the cluster. Its pods were deleted, and its volumes are kept.",
  });
});

test("the stop operation and the cluster report the same wait in every reconciliation", async () => {
  w.ask("stop", { type: "stop" });
  await w.run();
  for (let run = 0; run < 4; run += 1) {
    await w.run();
    const { message = "" } = w.condition("Reconciling");
    expect(w.waits("stop")).toBe(message.replace(/^Stopping the cluster: waiting/, "Waiting"));
  }
});

test("start succeeds when all instances are ready", async () => {
  await stop();
  w.ask("start", { type: "start" });
  await w.run();
  expect(stopped()).toBe(false);
  await w.run();
  w.kubernetes();
  w.serve(VOTERS);
  w.agents.members.delete("shop-2");
  await w.run();
  expect(w.waits("start")).toMatch(/^Waiting for shop-2 to become ready/);
  w.serve(VOTERS);
  await w.run();
  expect(w.status("start")).toMatchObject({
    phase: "Succeeded",
    result: "Started the cluster: shop-0 accepts writes in term 1.",
  });
});

test("a stop that times out is reverted", async () => {
  w.ask("stop", { type: "stop", timeout: "5m" });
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
  w.ask("start", { type: "start", timeout: "5m" });
  await w.run();
  w.nowMs += 300_000;
  await w.run();
  expect(stopped()).toBe(true);
  w.ask("again", { type: "start", timeout: "5m" });
  await w.run();
  await w.run();
  w.kubernetes();
  w.serve(VOTERS);
  w.agents.members.delete("shop-2");
  w.nowMs += 300_000;
  await w.run();
  expect(stopped()).toBe(false);
  expect(w.status("again").phase).toBe("Failed");
});

test("cancelling a stop reverts spec.stopped", async () => {
  w.ask("stop", { type: "stop" });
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
  w.ask("stop", { type: "stop" });
  await w.run();
  await w.run();
  w.change({ stopped: false });
  await w.run();
  expect(stopped()).toBe(false);
  expect(w.status("stop").result).toBe("Another client set spec.stopped to false during the operation.");
});

test("a stop resumes when the controller restarts after setting spec.stopped", async () => {
  w.ask("stop", { type: "stop" });
  await w.run();
  w.startAnew();
  await w.sweep();
  await w.run();
  expect(w.steps("stop")[0]).toBe("set spec.stopped: true Succeeded");
});

test("a running restart operation fails when spec.stopped is set", async () => {
  w.ask("act", { type: "restart" });
  await w.run();
  w.change({ stopped: true });
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "shop was stopped during the operation.",
  });
});
