/** Tests the restart operation and its rolling restart through full reconciliations. */
import { beforeEach, describe, expect, test } from "vitest";
import { decideRolloutStep } from "../updates/rollout/decide";
import { buildSampleMemberStatus, buildSampleCluster } from "../../test/kit/controller/fakes";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import type { ObservedInstance } from "../core/cluster/instance";
import { buildClusterMembers } from "../core/cluster/members/members";

let w: OperationTestHarness;

beforeEach(async () => {
  w = new OperationTestHarness();
  await w.createReadyCluster();
  w.kube.calls.length = 0;
});

const listDeletedPods = () => w.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));

/** Reconciles once and re-creates any deleted pod. */
async function advance(): Promise<void> {
  await w.run();
  w.syncStatefulSets();
}

test("restarts the replicas one at a time, switches over, and then restarts the former primary", async () => {
  w.createOperation("act", { type: "restart" });
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(w.status("act").before).toMatchObject({ primary: "shop-0" });
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0"]);
  expect(w.status("act").progress).toBe("1/4");
  await advance();
  expect(w.agents.asked).toEqual(["transfer shop-0"]);
  expect(listDeletedPods()).toHaveLength(2);
  w.electPrimary("shop-1", 2);
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
  await advance();
  expect(w.steps("act")).toEqual([
    "restart shop-2 Succeeded",
    "restart shop-1 Succeeded",
    "switchover Succeeded",
    "restart shop-0 Succeeded",
  ]);
  expect(w.status("act")).toMatchObject({ phase: "Succeeded", result: "Restarted shop-2, shop-1, shop-0." });
  expect(w.events("Restarted")).toHaveLength(3);
  expect(w.events("Restarted")[0]).toBe("Restarting shop-2: requested by MySQLOperation act.");
  await advance();
  expect(listDeletedPods()).toHaveLength(3);
  expect(w.cluster().status?.phase).toBe("Ready");
});

test("a restart resumes after a controller restart and restarts no pod twice", async () => {
  w.createOperation("act", { type: "restart" });
  await advance();
  w.restartController();
  await w.sweep();
  await advance();
  w.restartController();
  await w.sweep();
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("restarts only the named instances and reports what it is waiting for", async () => {
  w.createOperation("act", { type: "restart", restart: { instances: ["shop-1"] } });
  await w.run();
  expect(listDeletedPods()).toEqual(["shop-1-0"]);
  await w.run();
  expect(w.getProgressMessage("act")).toBe("Waiting for shop-1 to become ready (pod does not exist yet).");
  w.syncStatefulSets();
  await w.run();
  expect(w.status("act")).toMatchObject({ phase: "Succeeded", progress: "1/1" });
  expect(listDeletedPods()).toHaveLength(1);
});

test("a pod that another client replaced counts as restarted", async () => {
  w.createOperation("act", { type: "restart", restart: { instances: ["shop-2", "shop-1"] } });
  await w.run();
  w.kube.objects.delete("Pod retail/shop-1-0");
  w.nowMs += 1_000;
  w.syncStatefulSets();
  await w.run();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(w.status("act").phase).toBe("Succeeded");
});

test("a cancelled restart skips the remaining instances", async () => {
  w.createOperation("act", { type: "restart" });
  await advance();
  w.cancel("act");
  await advance();
  await advance();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
  expect(w.status("act")).toMatchObject({
    phase: "Cancelled",
    result: "Cancelled after restarting 1 of 3 instances.",
  });
});

test("a restart that times out reports what it was waiting for and restarts nothing more", async () => {
  w.createOperation("act", { type: "restart", timeout: "10m" });
  await w.run();
  w.nowMs += 600_000;
  await w.run();
  expect(w.status("act")).toMatchObject({
    phase: "Failed",
    result: "Timed out after 10m while waiting for shop-2 to become ready (pod does not exist yet).",
  });
  expect(w.steps("act")).toContain("restart shop-2 Failed");
  w.syncStatefulSets();
  await w.run();
  expect(listDeletedPods()).toEqual(["shop-2-0"]);
});

test("a restart operation also runs when update.strategy is onDelete", async () => {
  w.applySpec({ update: { strategy: "onDelete" } });
  w.simulateHealthyMembers(["shop-0", "shop-1", "shop-2"]);
  w.createOperation("act", { type: "restart", restart: { instances: ["shop-2"] } });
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
    wanted: true,
    kind: "voter",
    group: "",
    target: {
      revision: "r",
      settled: true,
      ...(force !== undefined && { restart: { why: "asked", force } }),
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
    const ill = buildInstance("shop-2", { ready: false, force: false });
    const wanted = [
      { ...buildInstance("shop-0"), member: short },
      { ...buildInstance("shop-1"), member: undefined },
      ill,
    ];
    const step = decideRolloutStep({
      members: buildClusterMembers(buildSampleCluster(), wanted),
      strategy: "rolling",
    });
    expect(step.do).toBe("wait");
  });

  test("waits for another unready instance, unless it is forced and quorum is kept", () => {
    const ill = buildInstance("shop-2", { ready: false });
    expect(decide(buildInstance("shop-0"), buildInstance("shop-1", { force: false }), ill).do).toBe("wait");
    const forced = decide(buildInstance("shop-0"), buildInstance("shop-1", { force: true }), ill);
    expect(forced).toMatchObject({ do: "restart", instance: { name: "shop-1" } });
  });
});
