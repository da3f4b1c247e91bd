/** Tests the restart operation and its rolling restart through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { decideRolloutStep } from "../updates/rollout/decide";
import { buildSampleMemberStatus, buildSampleCluster } from "../../test/kit/controller/fakes";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import type { ObservedInstance } from "../core/cluster/instance";
import { buildClusterMembers } from "../core/cluster/members/members";

let harness: OperationTestHarness;

beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
  harness.kube.calls.length = 0;
});

const listDeletedPods = () =>
  harness.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));

/** Reconciles once and re-creates any deleted pod. */
async function advance(): Promise<void> {
  await harness.reconcile();
  harness.syncStatefulSets();
}

test("restarts the replicas one at a time, switches over, and then restarts the former primary", async () => {
  harness.createOperation("act", { type: "restart" });
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(harness.status("act").before).toMatchObject({ primary: "shop-0" });
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0"]);
  expect(harness.status("act").progress).toBe("1/4");
  await advance();
  expect(harness.agents.requests).toEqual(["transfer shop-0"]);
  expect(listDeletedPods()).toHaveLength(2);
  harness.electPrimary("shop-1", 2);
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
  await advance();
  expect(harness.steps("act")).toEqual([
    "restart shop-2 Succeeded",
    "restart shop-1 Succeeded",
    "switchover Succeeded",
    "restart shop-0 Succeeded",
  ]);
  expect(harness.status("act")).toMatchObject({
    phase: "Succeeded",
    result: "Restarted shop-2, shop-1, shop-0.",
  });
  expect(harness.events("Restarted")).toHaveLength(3);
  expect(harness.events("Restarted")[0]).toBe("Restarting shop-2: requested by MySQLOperation act.");
  await advance();
  expect(listDeletedPods()).toHaveLength(3);
  expect(harness.cluster().status?.phase).toBe("Ready");
});

test("a restart resumes after a controller restart and restarts no pod twice", async () => {
  harness.createOperation("act", { type: "restart" });
  await advance();
  harness.restartController();
  await harness.sweep();
  await advance();
  harness.restartController();
  await harness.sweep();
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("restarts only the named instances and reports what it is waiting for", async () => {
  harness.createOperation("act", { type: "restart", restart: { instances: ["shop-1"] } });
  await harness.reconcile();
  expect(listDeletedPods()).toEqual(["shop-1-0"]);
  await harness.reconcile();
  expect(harness.getProgressMessage("act")).toBe(
    "Waiting for shop-1 to become ready (pod does not exist yet).",
  );
  harness.syncStatefulSets();
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({ phase: "Succeeded", progress: "1/1" });
  expect(listDeletedPods()).toHaveLength(1);
});

test("a pod that another client replaced counts as restarted", async () => {
  harness.createOperation("act", { type: "restart", restart: { instances: ["shop-2", "shop-1"] } });
  await harness.reconcile();
  harness.kube.objects.delete("Pod retail/shop-1-0");
  harness.nowMs += 1_000;
  harness.syncStatefulSets();
  await harness.reconcile();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(harness.status("act").phase).toBe("Succeeded");
});

test("a cancelled restart skips the remaining instances", async () => {
  harness.createOperation("act", { type: "restart" });
  await advance();
  harness.cancel("act");
  await advance();
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(harness.status("act")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled after restarting 1 of 3 instances.",
  });
});

test("a restart that times out reports what it was waiting for and restarts nothing more", async () => {
  harness.createOperation("act", { type: "restart", timeout: "10m" });
  await harness.reconcile();
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(harness.status("act")).toMatchObject({
    phase: "Failed",
    result: "Timed out after 10m while waiting for shop-2 to become ready (pod does not exist yet).",
  });
  expect(harness.steps("act")).toContain("restart shop-2 Failed");
  harness.syncStatefulSets();
  await harness.reconcile();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
});

test("a restart operation also runs when update.strategy is onDelete", async () => {
  harness.applySpec({ update: { strategy: "onDelete" } });
  harness.simulateHealthyMembers();
  harness.createOperation("act", { type: "restart", restart: { instances: ["shop-2"] } });
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
});

describe("a requested restart in a degraded cluster", () => {
  const voters = ["shop-0.1", "shop-1.1", "shop-2.1"];
  const configuration = { term: 1, version: 1, voters, witnesses: [], k: 1 };
  const quorum = { voters: 3, needed: 2, alive: 3 };
  const primary = buildSampleMemberStatus("shop-0", { role: "primary", configuration, quorum });
  const buildInstance = (
    name: string,
    { ready = true, force }: { ready?: boolean; force?: boolean } = {},
  ): ObservedInstance => ({
    name,
    isInSpec: true,
    kind: "voter",
    group: "",
    target: {
      revision: "r",
      isRevisionObserved: true,
      ...(force !== undefined && { restart: { reason: "asked", force } }),
    },
    pod: { uid: `u-${name}`, terminating: false, revision: "r" },
    member: name === "shop-0" ? primary : buildSampleMemberStatus(name, { ready }),
  });
  const decide = (...wanted: ObservedInstance[]) =>
    decideRolloutStep({ members: buildClusterMembers(buildSampleCluster(), wanted), strategy: "rolling" });

  test("proceeds if the target is the instance that is not ready", () => {
    const step = decide(
      buildInstance("shop-0"),
      buildInstance("shop-1"),
      buildInstance("shop-2", { ready: false, force: false }),
    );
    expect(step).toMatchObject({ do: "restart", instance: { name: "shop-2" } });
  });

  test("waits while the target is needed for quorum", () => {
    const short = buildSampleMemberStatus("shop-0", {
      role: "primary",
      configuration,
      quorum: { voters: 3, needed: 2, alive: 2 },
    });
    const unready = buildInstance("shop-2", { ready: false, force: false });
    const wanted = [
      { ...buildInstance("shop-0"), member: short },
      { ...buildInstance("shop-1"), member: undefined },
      unready,
    ];
    const step = decideRolloutStep({
      members: buildClusterMembers(buildSampleCluster(), wanted),
      strategy: "rolling",
    });
    expect(step.do).toBe("wait");
  });

  test("waits for another unready instance, unless it is forced and quorum is kept", () => {
    const unready = buildInstance("shop-2", { ready: false });
    expect(decide(buildInstance("shop-0"), buildInstance("shop-1", { force: false }), unready).do).toBe(
      "wait",
    );
    const forced = decide(buildInstance("shop-0"), buildInstance("shop-1", { force: true }), unready);
    expect(forced).toMatchObject({ do: "restart", instance: { name: "shop-1" } });
  });
});
