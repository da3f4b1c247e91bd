/** Tests an in-place restore through its three stages: preparation, the data swap and the conclusion. */
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { rejectField } from "../../../api/kinds/problem";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import type { Pod } from "../../../lib/kube/objects";
import { expectToMatchGoldenFile } from "../../../test/kit/controller/fakes";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";

let w: RestoreTestHarness;
beforeEach(async () => {
  w = new RestoreTestHarness();
  await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

const reconcileTimes = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await w.run();
};

/** Advances a restore until its data is prepared on shop-1. */
async function prepareRestore(): Promise<void> {
  w.createRestore("back");
  await reconcileTimes(2);
  w.startJobs();
  w.finishJob(w.getRestoreJobName("back"), SUCCESSFUL_BACKUP_RESULT);
  await w.run();
}

/** Advances a restore to AwaitingConclusion. */
async function prepareAndSwap(): Promise<void> {
  await prepareRestore();
  w.openMembers("shop-1");
  await reconcileTimes(2);
  w.closeMembers();
  await w.run();
  w.completeDataSwap("shop-1");
  await reconcileTimes(2); // The first reconcile adopts the new cluster ID.
  w.openMembers("shop-1");
  await w.run();
}

describe("preparing an in-place restore", () => {
  test("runs a Job on a replica's volume while the cluster stays available", async () => {
    w.createRestore("back");
    await w.run();
    expect(w.describeRestore("back")).toBe(
      "Preparing: Preparing the restored data alongside the current data on shop-1.",
    );
    await w.run();
    expect(w.describeRestore("back")).toBe("Preparing: Restoring s3://shop-mysql/prod/5e0c/base/x.");
    expectToMatchGoldenFile(w.getNormalisedJobs(), join(__dirname, "testdata/prepare.yaml"));
    expect(w.isClosed()).toBe(false);
    w.startJobs();
    const progress = {
      phase: "fetching",
      bytes: 2 ** 30,
      totalBytes: 2 ** 31,
      bytesPerSecond: 2 ** 24,
    } as const;
    w.reportJobProgress(w.getRestoreJobName("back"), progress);
    await w.run();
    expect(w.describeRestore("back")).toContain("fetching, 1Gi of 2Gi, 50%");
  });

  test("reports a failure and leaves nothing behind", async () => {
    w.createRestore("back");
    await reconcileTimes(2);
    w.startJobs();
    w.finishJob(w.getRestoreJobName("back"), { error: "x needs 3 GiB, and the volume has 1 GiB free" }, 1);
    await w.run();
    expect(w.describeRestore("back")).toBe(
      "Failed: Failed to prepare the restored data: x needs 3 GiB, and the volume has 1 GiB free. The current data is unchanged.",
    );
    expect([w.jobs(), w.orders]).toEqual([[], ["discard prepared of shop-1"]]);
  });

  test("keeps a restore waiting when it cannot start", async () => {
    w.restoreRules = () => [rejectField(["spec", "confirm"], "no", { got: "", remedy: "Do." })];
    w.createRestore("refused");
    w.restoreRules = () => [];
    w.createRestore("back", { store: undefined, path: undefined, backup: "nightly" });
    await reconcileTimes(2);
    expect(w.describeRestore("back")).toMatch(/Waiting for/);
  });

  test("runs one restore at a time, and waits while the cluster is stopped", async () => {
    w.createRestore("back");
    w.createRestore("later");
    await reconcileTimes(2);
    expect(w.describeRestore("later")).toBe("Pending: Waiting for MySQLRestore back to be concluded.");
    w.applySpec({ backup: SAMPLE_BACKUP_STORES, stopped: true });
    await w.run();
    expect(w.describeRestore("back")).toBe("Preparing: Waiting for cluster shop to be started.");
  });

  test("chooses the instance on the only node that can mount the store's volume", async () => {
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim" };
    for (const pod of w.kube.all("Pod") as Pod[])
      w.kube.put({
        ...pod,
        spec: { ...pod.spec, nodeName: pod.metadata.name.replace("shop-", "node-") },
      } as Pod);
    const annotations = { "volume.kubernetes.io/selected-node": "node-2-0" };
    w.kube.put({ ...claim, metadata: { name: "backups", namespace: "retail", annotations } });
    w.createRestore("back", { store: "disk" });
    await w.run();
    expect(w.getRestore("back").status?.instance).toBe("shop-2");
  });

  test("names the origin of a backup from another cluster", async () => {
    const store = SAMPLE_BACKUP_STORES.stores?.[0];
    w.kube.put({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLBackup",
      spec: { cluster: "again" },
      metadata: { name: "before", namespace: "retail" },
      status: { phase: "Succeeded", path: "5e0c/base/x", store },
    });
    w.createRestore("back", { store: undefined, path: undefined, backup: "before" });
    await w.run();
    const what = "Preparing the restored data from cluster again";
    expect(w.describeRestore("back")).toBe(`Preparing: ${what} alongside the current data on shop-1.`);
    expect(w.events("Started").join()).toContain(`${what} on shop-1.`);
  });

  test("skips instances that hold pre-restore data from an earlier restore", async () => {
    for (const name of ["shop-1", "shop-2"]) {
      const disk = { freeBytes: 1, totalBytes: 2, formerBytes: 5 };
      w.agents.members.set(name, { ...w.agents.members.get(name)!, disk });
    }
    w.createRestore("back");
    await w.run();
    expect(w.getRestore("back").status?.instance).toBe("shop-0");
  });
});

describe("swapping in restored data", () => {
  test("switches over to the restoring member, then allows no primary until it has swapped its data", async () => {
    await prepareRestore();
    await w.run();
    expect([w.orders, w.isClosed()]).toEqual([["transfer shop-0"], false]);
    w.openMembers("shop-1");
    await reconcileTimes(2);
    expect([w.describeRestore("back"), w.isClosed()]).toEqual([
      "Swapping: Waiting for shop-0, shop-1, shop-2 to stop serving for the data swap.",
      true,
    ]);
    w.closeMembers();
    w.agents.restoreAnswer = { done: false };
    await w.run();
    expect(w.orders.at(-1)).toBe("swap prepared of shop-1");
    expect(w.condition("Available").message).toBe(
      "The cluster is unavailable while MySQLRestore back swaps the data.",
    );
    expect(w.events("Refused").join()).toMatch(
      /^shop-1 runs an agent from an earlier release, so accounts and/,
    );
    w.completeDataSwap("shop-1");
    await w.run();
    expect(w.cluster().metadata.annotations?.["porpoise.dev/cluster-id"]).toBe(
      w.getRestore("back").status?.swap?.clusterId,
    );
    expect(w.events("Recovered")).toEqual([]);
    await w.run();
    expect(w.isClosed()).toBe(false);
    expect(w.describeRestore("back")).toMatch(
      /^AwaitingConclusion: The cluster is serving the restored data as of 2026-11-21T12:00:00Z/,
    );
  });

  test("starts no backup in the reconcile that closes the cluster", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    const [restores, backups] = [
      { open: w.restores, rules: () => [] },
      { open: w.open, book: w.book, rules: () => [], isNeeded: () => false },
    ];
    w.ports = { ...w.ports, reconcilers: createTestReconcilers({ restores, backups }) };
    w.createBackup("nightly");
    await w.run();
    expect([w.getRestore("back").status?.phase, w.jobs()]).toEqual(["Swapping", []]);
    expect(w.describeBackup("nightly")).toMatch(/^Pending: Waiting for MySQLRestore back/);
  });

  test("waits until every agent is recent enough to report that it is closed", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    const { closed: _closed, ...old } = w.agents.members.get("shop-2")!;
    w.agents.members.set("shop-2", old);
    await reconcileTimes(2);
    expect([w.isClosed(), w.describeRestore("back")]).toEqual([
      false,
      "Preparing: Waiting for shop-2 to be upgraded to the current agent version.",
    ]);
  });

  test("starts no operation during the swap", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    w.createOperation("restart", { type: "restart" });
    await w.run();
    expect(w.getOperationMessage("restart")).toBe(
      "Waiting for MySQLRestore back to swap in the restored data.",
    );
  });

  test("reopens the cluster and retries later when a member does not close in time", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    w.nowMs += 40_000;
    await w.run();
    expect(w.describeRestore("back")).toMatch(
      /^Preparing: Cancelled the data swap: .* did not stop serving within 30 seconds\. The cluster continues/,
    );
    await w.run();
    expect([w.isClosed(), w.describeRestore("back")]).toEqual([
      false,
      "Preparing: Waiting for one minute before retrying the data swap.",
    ]);
    w.nowMs += 60_000;
    await reconcileTimes(2);
    expect(w.isClosed()).toBe(true);
  });

  test("reopens the cluster after a rejected swap request, but not after an unanswered one", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    w.closeMembers();
    w.agents.restoreAnswer = { refused: "shop-1 did not lead last: it may lack commits" };
    await w.run();
    expect(w.describeRestore("back")).toMatch(
      /^Preparing: Cancelled the data swap: shop-1 did not lead last/,
    );
    w.openMembers("shop-1");
    w.nowMs += 60_000;
    await reconcileTimes(2);
    w.closeMembers();
    w.agents.restoreAnswer = { done: false };
    await w.run();
    w.agents.members.delete("shop-1");
    w.nowMs += 3_600_000;
    await w.run();
    expect([w.isClosed(), w.describeRestore("back")]).toEqual([
      true,
      expect.stringMatching(/Waiting for shop-1 to respond/),
    ]);
    w.changeRestore("back", {}, "2026-11-21T14:00:00Z"); // The user knows that the volume is lost.
    await reconcileTimes(2);
    expect([w.getRestore("back"), w.isClosed()]).toEqual([undefined, false]);
  });

  test("repeats the swap request when the response is lost", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    w.closeMembers();
    w.agents.restoreAnswer = undefined;
    await w.run();
    expect(w.describeRestore("back")).toBe(
      "Swapping: Waiting for shop-1 to swap its data: its agent did not respond (read ECONNRESET).",
    );
    await w.run();
    expect(w.orders.slice(-2)).toEqual(["swap prepared of shop-1", "swap prepared of shop-1"]);
    expect(w.isClosed()).toBe(true);
  });

  test("reverts when the member does not start serving the restored data", async () => {
    await prepareRestore();
    w.openMembers("shop-1");
    await reconcileTimes(2);
    w.closeMembers();
    w.agents.restoreAnswer = { done: false };
    await w.run();
    w.completeDataSwap("shop-1", { opens: false });
    await w.run();
    expect(w.describeRestore("back")).toMatch(/Waiting for shop-1 to start serving/);
    expect(w.condition("Stalled").status).toBe("False");
    w.nowMs += 600_000;
    await reconcileTimes(2);
    expect(w.orders.at(-1)).toBe("swap former of shop-1");
    w.completeDataSwap("shop-1");
    w.agents.restoreAnswer = { done: true };
    await reconcileTimes(2);
    expect(w.describeRestore("back")).toMatch(
      /^Failed: shop-1 did not start serving .* The cluster is serving the pre-restore data again\.$/,
    );
  });
});

describe("concluding an in-place restore", () => {
  test("blocks a rebuild of the member with the pre-restore data until the conclusion", async () => {
    await prepareAndSwap();
    w.createOperation("rebuild", { type: "rebuild", rebuild: { instances: ["shop-1"] } });
    await w.run();
    const why = "MySQLRestore back to be concluded (shop-1 holds the data from before the restore)";
    expect(w.getOperationMessage("rebuild")).toBe(`Waiting for ${why}.`);
  });

  test("accept deletes the pre-restore data", async () => {
    await prepareAndSwap();
    w.changeRestore("back", { conclude: "accept" });
    await w.run();
    expect(w.describeRestore("back")).toBe(
      "Accepted: Accepted the restore and deleted the pre-restore data on shop-1.",
    );
    expect(w.orders.at(-1)).toBe("discard former of shop-1");
  });

  test("revert swaps the pre-restore data back in", async () => {
    await prepareAndSwap();
    w.changeRestore("back", { conclude: "revert" });
    await reconcileTimes(2);
    expect([w.getRestore("back").status?.phase, w.isClosed()]).toEqual(["Swapping", true]);
    w.closeMembers();
    w.agents.restoreAnswer = { done: false };
    await w.run();
    expect(w.orders.at(-1)).toBe("swap former of shop-1");
    w.completeDataSwap("shop-1");
    w.agents.restoreAnswer = { done: true };
    await reconcileTimes(2);
    expect(w.describeRestore("back")).toBe("Reverted: The cluster is serving the pre-restore data again.");
    expect(w.orders.at(-1)).toBe("discard former of shop-1");
  });

  test("deleting an unconcluded restore keeps the pre-restore data and reports its location", async () => {
    await prepareAndSwap();
    w.changeRestore("back", {}, "2026-11-21T13:00:00Z");
    const before = w.orders.length;
    await w.run();
    expect(w.orders.length).toBe(before);
    expect(w.getRestore("back")).toBeUndefined();
    expect(w.events("Accepted").join()).toContain(
      "The pre-restore data remains on shop-1 in /data/restore/former",
    );
  });
});

test("emits no warning about accounts when the agent preserves them", async () => {
  w.agents.restoreAnswer = { done: true, keepsAccounts: true };
  await prepareAndSwap();
  expect(w.events("Refused")).toEqual([]);
});

test("deleting a restore during preparation removes its Job, its data and its finalizer", async () => {
  w.createRestore("back");
  await reconcileTimes(2);
  w.changeRestore("back", {}, "2026-11-21T13:00:00Z");
  await w.run();
  expect([w.jobs(), w.orders]).toEqual([[], ["discard prepared of shop-1"]]);
  expect(w.getRestore("back")).toBeUndefined();
});
