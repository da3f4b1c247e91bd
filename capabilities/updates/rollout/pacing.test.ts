/** Tests spec.update.canary, settle and primary through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { ClusterTestHarness, SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let harness: ClusterTestHarness;

beforeEach(() => {
  harness = new ClusterTestHarness();
});

type Update = NonNullable<MySQLClusterSpec["update"]>;

const restarted = () => harness.listDeleteCalls("Pod").map((call) => call.replace("delete Pod retail/", ""));
const waitsFor = () => harness.cluster().status?.rollout?.waitingFor;

/** Re-creates missing pods before each reconciliation. */
async function reconcileTimes(times: number, leader = "shop-0"): Promise<void> {
  const all = [leader, ...SAMPLE_VOTER_NAMES.filter((name) => name !== leader)];
  for (let run = 0; run < times; run++) {
    harness.syncStatefulSets();
    harness.simulateHealthyMembers(all);
    await harness.reconcile();
  }
}

async function changeImage(update: Update): Promise<void> {
  await harness.createReadyCluster({ update });
  harness.nowMs += 3_600_000;
  harness.applySpec({ update, image: "other" });
  harness.simulateHealthyMembers();
  await harness.reconcile();
}

test("update.canary restarts one instance and then waits for approval", async () => {
  await changeImage({ canary: 1 });
  await reconcileTimes(6);
  expect(restarted()).toEqual(["shop-2-0"]);
  expect(waitsFor()).toContain("approval of the canary update on shop-2");
  expect(harness.cluster().status?.phase).toBe("Ready");
  expect(harness.condition("ConfigApplied").message).toContain("set update.canary to 0 to continue");
  harness.applySpec({ image: "other" });
  await reconcileTimes(4);
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("correcting or reverting a change restarts only the canary again", async () => {
  await changeImage({ canary: 1 });
  await reconcileTimes(4);
  harness.applySpec({ update: { canary: 1 }, image: "third" });
  await reconcileTimes(5);
  expect(restarted()).toEqual(["shop-2-0", "shop-2-0"]);
  harness.applySpec({ update: { canary: 1 } });
  await reconcileTimes(5);
  expect(restarted()).toEqual(["shop-2-0", "shop-2-0", "shop-2-0"]);
  expect(harness.cluster().status?.rollout).toMatchObject({ updated: 3, total: 3 });
  expect(harness.cluster().status?.rollout?.since).toBeUndefined();
});

test("update.settle delays the next restart until all instances have been ready for that long", async () => {
  await changeImage({ settle: "5m" });
  await reconcileTimes(5);
  expect(restarted()).toEqual(["shop-2-0"]);
  expect(waitsFor()).toBe("shop-2 to stay ready for 5m (update.settle)");
  expect(harness.cluster().status?.phase).toBe("Updating");
  harness.nowMs += 300_000;
  await reconcileTimes(3);
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("update.primary: manual restarts the former primary only after a manual switchover", async () => {
  await changeImage({ primary: "manual" });
  await reconcileTimes(5);
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0"]);
  expect(harness.agents.requests).toEqual([]);
  expect(waitsFor()).toBe("a manual switchover from shop-0 (update.primary is manual)");
  await reconcileTimes(3, "shop-1");
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
});

test("maintenance.restarts: window delays restarts until the window, and the cluster stays Ready", async () => {
  const maintenance = { windows: [{ schedule: "0 3 * * *", duration: "2h" }], restarts: "window" } as const;
  await harness.createReadyCluster({ maintenance });
  harness.applySpec({ maintenance, image: "other" });
  await reconcileTimes(3);
  expect(restarted()).toEqual([]);
  expect(harness.cluster().status?.phase).toBe("Ready");
  expect(harness.condition("ConfigApplied").reason).toBe("WindowPending");
  expect(waitsFor()).toBe("the maintenance window at 2026-11-22T03:00:00Z");
  harness.nowMs = Date.parse("2026-11-22T03:00:00Z");
  await reconcileTimes(1);
  expect(restarted()).toEqual(["shop-2-0"]);
});
