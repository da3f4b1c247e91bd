/** Tests spec.update.canary, settle and primary through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { PlayedCluster, VOTERS } from "../../testkit/controller/playedCluster";

let w: PlayedCluster;

beforeEach(() => {
  w = new PlayedCluster();
});

type Update = NonNullable<MySQLClusterSpec["update"]>;

const restarted = () => w.deleted("Pod").map((call) => call.replace("delete Pod retail/", ""));
const waitsFor = () => w.cluster().status?.rollout?.waitingFor;

/** Re-creates missing pods before each reconciliation. */
async function runs(times: number, leader = "shop-0"): Promise<void> {
  const all = [leader, ...VOTERS.filter((name) => name !== leader)];
  for (let run = 0; run < times; run++) {
    w.kubernetes();
    w.serve(all);
    await w.run();
  }
}

async function changed(update: Update): Promise<void> {
  await w.ready({ update });
  w.nowMs += 3_600_000;
  w.change({ update, image: "other" });
  w.serve(VOTERS);
  await w.run();
}

test("update.canary restarts one instance and then waits for approval", async () => {
  await changed({ canary: 1 });
  await runs(6);
  expect(restarted()).toEqual(["shop-2-0"]);
  expect(waitsFor()).toContain("approval of the canary update on shop-2");
  expect(w.cluster().status?.phase).toBe("Ready");
  expect(w.condition("ConfigApplied").message).toContain("set update.canary to 0 to continue");
  w.change({ image: "other" });
  await runs(4);
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("correcting or reverting a change restarts only the canary again", async () => {
  await changed({ canary: 1 });
  await runs(4);
  w.change({ update: { canary: 1 }, image: "third" });
  await runs(5);
  expect(restarted()).toEqual(["shop-2-0", "shop-2-0"]);
  w.change({ update: { canary: 1 } });
  await runs(5);
  expect(restarted()).toEqual(["shop-2-0", "shop-2-0", "shop-2-0"]);
  expect(w.cluster().status?.rollout).toMatchObject({ updated: 3, total: 3 });
  expect(w.cluster().status?.rollout?.since).toBeUndefined();
});

test("update.settle delays the next restart until all instances have been ready for that long", async () => {
  await changed({ settle: "5m" });
  await runs(5);
  expect(restarted()).toEqual(["shop-2-0"]);
  expect(waitsFor()).toBe("shop-2 to stay ready for 5m (update.settle)");
  expect(w.cluster().status?.phase).toBe("Updating");
  w.nowMs += 300_000;
  await runs(3);
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0"]);
});

test("update.primary: manual restarts the former primary only after a manual switchover", async () => {
  await changed({ primary: "manual" });
  await runs(5);
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0"]);
  expect(w.agents.asked).toEqual([]);
  expect(waitsFor()).toBe("a manual switchover from shop-0 (update.primary is manual)");
  await runs(3, "shop-1");
  expect(restarted()).toEqual(["shop-2-0", "shop-1-0", "shop-0-0"]);
});

test("maintenance.restarts: window delays restarts until the window, and the cluster stays Ready", async () => {
  const maintenance = { windows: [{ schedule: "0 3 * * *", duration: "2h" }], restarts: "window" } as const;
  await w.ready({ maintenance });
  w.change({ maintenance, image: "other" });
  await runs(3);
  expect(restarted()).toEqual([]);
  expect(w.cluster().status?.phase).toBe("Ready");
  expect(w.condition("ConfigApplied").reason).toBe("WindowPending");
  expect(waitsFor()).toBe("the maintenance window at 2026-11-22T03:00:00Z");
  w.nowMs = Date.parse("2026-11-22T03:00:00Z");
  await runs(1);
  expect(restarted()).toEqual(["shop-2-0"]);
});
