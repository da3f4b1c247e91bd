/** Tests an in-place restore through its three stages: preparation, the data swap and the conclusion. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import { makePodsOlder } from "../../../test/kit/controller/olderPods";
import { rejectField } from "../../../api/kinds/problem";
import { createTestReconcilers } from "../../../test/kit/controller/reconcilers";
import type { Pod } from "../../../lib/kube/objects";
import { expectToMatchGoldenFile } from "../../../test/kit/controller/fakes";
import { SUCCESSFUL_BACKUP_RESULT, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";

let harness: RestoreTestHarness;
beforeEach(async () => {
  harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
});

/** Advances a restore until its data is prepared on shop-1. */
async function prepareRestore(spec: { readonly autoAccept?: boolean } = {}): Promise<void> {
  harness.createRestore("back", spec);
  await harness.reconcileTimes(2);
  harness.startJobs();
  harness.finishJob(harness.getRestoreJobName("back"), SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
}

/** Advances a restore to AwaitingConclusion. */
async function prepareAndSwap(spec: { readonly autoAccept?: boolean } = {}): Promise<void> {
  await prepareRestore(spec);
  harness.openMembers("shop-1");
  await harness.reconcileTimes(2);
  harness.closeMembers();
  await harness.reconcile();
  harness.completeDataSwap("shop-1");
  await harness.reconcileTimes(2); // The first reconcile adopts the new cluster ID.
  harness.openMembers("shop-1");
  await harness.reconcile();
}

describe("preparing an in-place restore", () => {
  test("runs a Job on a replica's volume while the cluster stays available", async () => {
    harness.createRestore("back");
    await harness.reconcile();
    expect(harness.describeRestore("back")).toBe(
      "Preparing: Preparing the restored data alongside the current data on shop-1.",
    );
    await harness.reconcile();
    expect(harness.describeRestore("back")).toBe("Preparing: Restoring s3://shop-mysql/prod/5e0c/base/x.");
    expectToMatchGoldenFile(harness.getNormalisedJobs(), join(__dirname, "testdata/prepare.yaml"));
    expect(harness.isClosed()).toBe(false);
    harness.startJobs();
    const progress = {
      phase: "fetching",
      bytes: 2 ** 30,
      totalBytes: 2 ** 31,
      bytesPerSecond: 2 ** 24,
    } as const;
    harness.reportJobProgress(harness.getRestoreJobName("back"), progress);
    await harness.reconcile();
    expect(harness.describeRestore("back")).toContain("fetching, 1Gi of 2Gi, 50%");
  });

  test("reports a failure and leaves nothing behind", async () => {
    harness.createRestore("back");
    await harness.reconcileTimes(2);
    harness.startJobs();
    const error = "x needs 3 GiB, and the volume has 1 GiB free";
    harness.finishJob(harness.getRestoreJobName("back"), { error }, 1);
    await harness.reconcile();
    expect(harness.describeRestore("back")).toBe(
      "Failed: Failed to prepare the restored data: x needs 3 GiB, and the volume has 1 GiB free. The current data is unchanged.",
    );
    expect([harness.jobs(), harness.listAgentRequests]).toEqual([[], ["discard prepared of shop-1"]]);
  });

  test("keeps a restore waiting when it cannot start", async () => {
    harness.restoreValidator = () => [rejectField(["spec", "confirm"], "no", { got: "", remedy: "Do." })];
    harness.createRestore("refused");
    harness.restoreValidator = () => [];
    harness.createRestore("back", { store: undefined, path: undefined, backup: "nightly" });
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("back")).toMatch(/Waiting for/);
  });

  test("runs one restore at a time, and waits while the cluster is stopped", async () => {
    harness.createRestore("back");
    harness.createRestore("later");
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("later")).toBe(
      "Pending: Waiting for MySQLRestore back to finish (to abandon it, delete it).",
    );
    await harness.reconcileSpec({ backup: SAMPLE_BACKUP_STORES, stopped: true });
    expect(harness.describeRestore("back")).toBe(
      "Preparing: Waiting for cluster shop to be started (set its spec.stopped: false).",
    );
  });

  test("chooses the instance on the only node that can mount the store's volume", async () => {
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim" };
    for (const pod of harness.kube.all<Pod>("Pod"))
      harness.kube.put({
        ...pod,
        spec: { ...pod.spec, nodeName: pod.metadata.name.replace("shop-", "node-") },
      } as Pod);
    const annotations = { "volume.kubernetes.io/selected-node": "node-2-0" };
    harness.kube.put({ ...claim, metadata: { name: "backups", namespace: "retail", annotations } });
    harness.createRestore("back", { store: "disk" });
    await harness.reconcile();
    expect(harness.getRestore("back").status?.instance).toBe("shop-2");
  });

  test.each(["ReadWriteMany", "ReadWriteOnce"])(
    "waits for the instance on the node to which a %s store is pinned",
    async (mode) => {
      const put = (kind: string, name: string, fields: object) =>
        harness.kube.put({ apiVersion: "v1", kind, metadata: { name }, ...fields });
      for (const pod of harness.kube.all<Pod>("Pod")) {
        const { name } = pod.metadata;
        harness.kube.update(pod, { spec: { nodeName: name } });
        put("Node", name, { metadata: { name, labels: { host: name } } });
      }
      const nodeSelectorTerms = [
        { matchExpressions: [{ key: "host", operator: "In", values: ["shop-2-0"] }] },
      ];
      put("PersistentVolume", "pinned", { spec: { nodeAffinity: { required: { nodeSelectorTerms } } } });
      harness.kube.putAt("PersistentVolumeClaim retail/backups", {
        spec: { accessModes: [mode], volumeName: "pinned" },
      });
      harness.createRestore("back", { store: "disk" });
      harness.agents.updateMember("shop-2", { mysqld: "down", ready: false });
      await harness.reconcile();
      expect(harness.describeRestore("back")).toMatch(
        /^Pending: Waiting for shop-2 to become healthy, .* store's volume/,
      );
      harness.simulateHealthyMembers();
      harness.agents.updateMember("shop-2", { disk: { totalBytes: 2e10, freeBytes: 1e10, formerBytes: 1 } });
      await harness.reconcile();
      expect(harness.describeRestore("back")).toContain("earlier restore to be removed from shop-2");
      harness.simulateHealthyMembers();
      await harness.reconcile();
      expect(harness.getRestore("back").status?.instance).toBe("shop-2");
    },
  );

  test("names the origin of a backup from another cluster", async () => {
    const store = SAMPLE_BACKUP_STORES.stores?.[0];
    harness.kube.putAt("MySQLBackup retail/before", {
      spec: { cluster: "again" },
      status: { phase: "Succeeded", path: "5e0c/base/x", store },
    });
    harness.createRestore("back", { store: undefined, path: undefined, backup: "before" });
    await harness.reconcile();
    const what = "Preparing the restored data from cluster again";
    expect(harness.describeRestore("back")).toBe(`Preparing: ${what} alongside the current data on shop-1.`);
    expect(harness.events("Started").join()).toContain(`${what} on shop-1.`);
  });

  test("skips instances that hold pre-restore data from an earlier restore", async () => {
    for (const name of ["shop-1", "shop-2"]) {
      const disk = { freeBytes: 1, totalBytes: 2, formerBytes: 5 };
      harness.agents.updateMember(name, { disk });
    }
    harness.createRestore("back");
    await harness.reconcile();
    expect(harness.getRestore("back").status?.instance).toBe("shop-0");
  });
});

describe("swapping in restored data", () => {
  test("switches over to the restoring member, then allows no primary until it has swapped its data", async () => {
    await prepareRestore();
    await harness.reconcile();
    expect([harness.listAgentRequests, harness.isClosed()]).toEqual([["transfer shop-0"], false]);
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    expect([harness.describeRestore("back"), harness.isClosed()]).toEqual([
      "Swapping: Waiting for shop-0, shop-1, shop-2 to stop serving for the data swap.",
      true,
    ]);
    harness.closeMembers();
    harness.agents.restoreResponse = { done: false };
    await harness.reconcile();
    expect(harness.listAgentRequests.at(-1)).toBe("swap prepared of shop-1");
    expect(harness.condition("Available").message).toBe(
      "The cluster is unavailable while MySQLRestore back swaps the data.",
    );
    harness.completeDataSwap("shop-1", { opens: false });
    await harness.reconcile();
    expect(harness.cluster().metadata.annotations?.["porpoise.dev/cluster-id"]).toBe(
      harness.getRestore("back").status?.swap?.clusterId,
    );
    expect(harness.events("Recovered")).toEqual([]);
    harness.openMembers("shop-1");
    await harness.reconcile();
    expect(harness.isClosed()).toBe(false);
    expect(harness.describeRestore("back")).toMatch(
      /^AwaitingConclusion: The cluster is serving the restored data as of 2026-11-21T12:00:00Z/,
    );
  });

  test("starts no backup in the reconcile that closes the cluster", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    const [restores, backups] = [
      { openRecords: harness.openRestores, validate: () => [] },
      {
        openRecords: harness.openBackups,
        historyCache: harness.historyCache,
        validate: () => [],
        isBackupRequired: () => false,
      },
    ];
    harness.dependencies = {
      ...harness.dependencies,
      reconcilers: createTestReconcilers({ restores, backups }),
    };
    harness.createBackup("nightly");
    await harness.reconcile();
    expect([harness.getRestore("back").status?.phase, harness.jobs()]).toEqual(["Swapping", []]);
    expect(harness.describeBackup("nightly")).toMatch(/^Pending: Waiting for MySQLRestore back/);
  });

  test("waits while a pod is from before the previous release", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    makePodsOlder(harness);
    await harness.reconcileTimes(2);
    expect([harness.isClosed(), harness.describeRestore("back")]).toEqual([
      false,
      expect.stringMatching(/^Preparing: Waiting for the pods from before Porpoise 0.7.0/),
    ]);
  });

  test("starts no operation during the swap", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    harness.createOperation("restart", { type: "restart" });
    await harness.reconcile();
    expect(harness.getOperationMessage("restart")).toBe(
      "Waiting for MySQLRestore back to finish swapping the data (if it stalls, follow the advice in its status).",
    );
  });

  test("reopens the cluster and retries later when a member does not close in time", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    harness.nowMs += 40_000;
    await harness.reconcile();
    expect(harness.describeRestore("back")).toMatch(
      /^Preparing: Cancelled the data swap: .* did not stop serving within 30 seconds\. The cluster continues/,
    );
    await harness.reconcile();
    expect([harness.isClosed(), harness.describeRestore("back")]).toEqual([
      false,
      "Preparing: Waiting for one minute before retrying the data swap.",
    ]);
    harness.nowMs += 60_000;
    await harness.reconcileTimes(2);
    expect(harness.isClosed()).toBe(true);
  });

  test("reopens the cluster after a rejected swap request, but not after an unanswered one", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    harness.closeMembers();
    harness.agents.restoreResponse = { refusal: "shop-1 did not lead last: it may lack commits" };
    await harness.reconcile();
    expect(harness.describeRestore("back")).toMatch(
      /^Preparing: Cancelled the data swap: shop-1 did not lead last/,
    );
    harness.openMembers("shop-1");
    harness.nowMs += 60_000;
    await harness.reconcileTimes(2);
    harness.closeMembers();
    harness.agents.restoreResponse = { done: false };
    await harness.reconcile();
    harness.agents.members.delete("shop-1");
    harness.nowMs += 3_600_000;
    await harness.reconcile();
    expect([harness.isClosed(), harness.describeRestore("back")]).toEqual([
      true,
      expect.stringMatching(/Waiting for shop-1 to respond/),
    ]);
    harness.changeRestore("back", {}, "2026-11-21T14:00:00Z"); // The user knows that the volume is lost.
    await harness.reconcileTimes(2);
    expect([harness.getRestore("back"), harness.isClosed()]).toEqual([undefined, false]);
  });

  test("repeats the swap request when the response is lost", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    harness.closeMembers();
    harness.agents.restoreResponse = undefined;
    await harness.reconcile();
    expect(harness.describeRestore("back")).toBe(
      "Swapping: Waiting for shop-1 to swap its data: its agent did not respond (read ECONNRESET).",
    );
    await harness.reconcile();
    expect(harness.listAgentRequests.slice(-2)).toEqual([
      "swap prepared of shop-1",
      "swap prepared of shop-1",
    ]);
    expect(harness.isClosed()).toBe(true);
  });

  test("reverts when the member does not start serving the restored data", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    harness.closeMembers();
    harness.agents.restoreResponse = { done: false };
    await harness.reconcile();
    harness.completeDataSwap("shop-1", { opens: false });
    harness.agents.updateMember("shop-1", { executed: "" });
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("back")).toMatch(/Waiting for shop-1 to start serving/);
    expect(harness.condition("Stalled").status).toBe("False");
    harness.nowMs += 600_000;
    await harness.reconcileTimes(2);
    harness.closeMembers();
    await harness.reconcile();
    expect(harness.listAgentRequests.at(-1)).toBe("swap former of shop-1");
    expect(harness.cluster().status?.phase).toBe("Restoring");
    expect(harness.condition("Replicating").message).toContain("during MySQLRestore back");
    harness.completeDataSwap("shop-1");
    harness.agents.restoreResponse = { done: true };
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("back")).toMatch(
      /^Failed: shop-1 did not start serving .* The cluster is serving the pre-restore data again\.$/,
    );
  });
});

describe("work that overlaps an in-place restore", () => {
  const backup = SAMPLE_BACKUP_STORES;
  const REBUILD = { type: "rebuild", rebuild: { instances: ["shop-1"] } } as const;
  const listIntendedMembers = () =>
    [...harness.agents.intents.values()][0]?.at(-1)?.members.map(({ name }) => name);

  test("a revert goes before the rebuild that waits for it", async () => {
    await prepareAndSwap();
    harness.createOperation("rebuild", REBUILD);
    await harness.reconcile();
    harness.changeRestore("back", { conclude: "revert" });
    await harness.reconcile();
    expect(harness.getRestore("back").status?.phase).toBe("Swapping");
  });

  test("a switchover overtakes a rebuild that waits for the restore, and a revert waits for it", async () => {
    await prepareAndSwap();
    harness.createOperation("rebuild", REBUILD);
    harness.createOperation("switchover", { type: "switchover" });
    harness.changeRestore("back", { conclude: "revert" });
    await harness.reconcile();
    expect(harness.describeRestore("back")).toMatch(
      /Waiting for MySQLOperation switchover .*spec.cancel: true/,
    );
  });

  test("an accepted restore does not hold back the rebuild of its lost instance", async () => {
    await prepareAndSwap();
    harness.agents.members.delete("shop-1");
    harness.changeRestore("back", { conclude: "accept" });
    harness.createOperation("rebuild", REBUILD);
    await harness.reconcile();
    expect(harness.getOperationMessage("rebuild")).not.toContain("MySQLRestore");
  });

  test("a start runs after a stop during the swap, even behind another operation", async () => {
    await prepareRestore();
    harness.openMembers("shop-1");
    await harness.reconcileTimes(2);
    harness.createOperation("restart", { type: "restart" });
    await harness.reconcileSpec({ backup, stopped: true });
    expect(harness.describeRestore("back")).toMatch(/^Swapping: Waiting for cluster shop to be started/);
    harness.createOperation("start", { type: "start" });
    await harness.reconcileTimes(2);
    expect(harness.cluster().spec.stopped).toBe(false);
    expect(harness.describeRestore("back")).not.toContain("to be started");
  });

  test("a scale-in leaves the restoring instance its vote before the swap", async () => {
    await prepareRestore();
    await harness.reconcileSpec({ backup, instances: 1 });
    expect(listIntendedMembers()).toEqual(["shop-0", "shop-1"]);
    expect(harness.condition("Reconciling").message).toContain(
      "Removing shop-1: waiting for MySQLRestore back to finish (to abandon it, delete it)",
    );
  });

  test("a scale-in takes the restoring instance's vote after the swap, but keeps its volume", async () => {
    await prepareAndSwap();
    await harness.reconcileSpec({ backup, instances: 1 });
    expect(listIntendedMembers()).toEqual(["shop-0"]);
    expect(harness.kube.find("StatefulSet retail/shop-1")).toBeDefined();
  });

  test.each(["stopped", "paused"])(
    "the restore still asks for a conclusion after the cluster was %s",
    async (field) => {
      await prepareAndSwap();
      await harness.reconcileSpec({ backup, [field]: true });
      await harness.reconcileSpec({ backup });
      expect(harness.describeRestore("back")).toContain("Check the data, then set spec.conclude");
    },
  );
});

describe("concluding an in-place restore", () => {
  test("blocks a rebuild of the member with the pre-restore data until the conclusion", async () => {
    await prepareAndSwap();
    harness.createOperation("rebuild", { type: "rebuild", rebuild: { instances: ["shop-1"] } });
    await harness.reconcile();
    const why =
      "MySQLRestore back to be concluded (set its spec.conclude to accept or revert), because it uses the volume of shop-1";
    expect(harness.getOperationMessage("rebuild")).toBe(
      `Waiting for ${why}. A data swap or revert makes that instance the primary, and this rebuild then fails.`,
    );
  });

  test("accept deletes the pre-restore data", async () => {
    await prepareAndSwap();
    harness.changeRestore("back", { conclude: "accept" });
    await harness.reconcile();
    expect(harness.describeRestore("back")).toBe(
      "Accepted: Accepted the restore and deleted the pre-restore data on shop-1.",
    );
    expect(harness.listAgentRequests.at(-1)).toBe("discard former of shop-1");
  });

  test("autoAccept deletes the pre-restore data only after the restored data is in use", async () => {
    await prepareAndSwap({ autoAccept: true });
    expect(harness.getRestore("back")).toMatchObject({
      spec: { conclude: "accept" },
      status: { phase: "Accepted" },
    });
    expect(harness.listAgentRequests.slice(-2)).toEqual([
      "swap prepared of shop-1",
      "discard former of shop-1",
    ]);
  });

  test("the status lists only the most recent former IDs, because the API server would reject more", async () => {
    const earlier = Array.from({ length: 200 }, () => randomUUID());
    const { metadata, ...cluster } = harness.cluster();
    const annotations = { ...metadata.annotations, "porpoise.dev/former-cluster-ids": earlier.join(",") };
    harness.kube.put({ ...cluster, metadata: { ...metadata, annotations } });
    await prepareAndSwap();
    expect(harness.cluster().status?.formerClusterIds).toEqual([
      ...earlier.slice(-63),
      cluster.status?.clusterId,
    ]);
  });

  test("revert swaps the pre-restore data back in", async () => {
    await prepareAndSwap();
    harness.changeRestore("back", { conclude: "revert" });
    await harness.reconcileTimes(2);
    expect([harness.getRestore("back").status?.phase, harness.isClosed()]).toEqual(["Swapping", true]);
    harness.closeMembers();
    harness.agents.restoreResponse = { done: false };
    await harness.reconcile();
    expect(harness.listAgentRequests.at(-1)).toBe("swap former of shop-1");
    expect(harness.cluster().status?.phase).toBe("Restoring");
    expect(harness.condition("Replicating").message).toContain("during MySQLRestore back");
    harness.completeDataSwap("shop-1");
    harness.agents.restoreResponse = { done: true };
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("back")).toBe(
      "Reverted: The cluster is serving the pre-restore data again.",
    );
    expect(harness.listAgentRequests.at(-1)).toBe("discard former of shop-1");
  });

  test("a revert switches over to the restoring member, for the current accounts, unless it is unhealthy", async () => {
    await prepareAndSwap();
    harness.openMembers("shop-0");
    harness.changeRestore("back", { conclude: "revert" });
    await harness.reconcile();
    expect([harness.describeRestore("back"), harness.isClosed()]).toEqual([
      expect.stringMatching(/Waiting for .*shop-1/),
      false,
    ]);
    harness.agents.updateMember("shop-1", { mysqld: "down", ready: false });
    await harness.reconcile();
    expect(harness.getRestore("back").status?.phase).toBe("Swapping");
  });

  test("a revert gives up its switchover after two minutes, and reports the locked accounts", async () => {
    await prepareAndSwap();
    harness.openMembers("shop-0");
    harness.changeRestore("back", { conclude: "revert" });
    await harness.reconcileTimes(2);
    expect(harness.getRestore("back").status?.phase).toBe("AwaitingConclusion");
    harness.nowMs += 120_000;
    await harness.reconcileTimes(2);
    expect(harness.getRestore("back").status?.phase).toBe("Swapping");
    harness.closeMembers();
    harness.agents.restoreResponse = { done: false, locksAccounts: true };
    await harness.reconcileTimes(2);
    expect(harness.events("RestoreWarning")).toEqual([expect.stringContaining("ACCOUNT UNLOCK")]);
    harness.completeDataSwap("shop-1");
    harness.agents.restoreResponse = { done: true };
    await harness.reconcileTimes(2);
    expect(harness.describeRestore("back")).toMatch(/^Reverted: .*are locked.*ACCOUNT UNLOCK/);
  });

  test("deleting an unconcluded restore keeps the pre-restore data and reports its location", async () => {
    await prepareAndSwap();
    harness.changeRestore("back", {}, "2026-11-21T13:00:00Z");
    const before = harness.listAgentRequests.length;
    await harness.reconcile();
    expect(harness.listAgentRequests.length).toBe(before);
    expect(harness.getRestore("back")).toBeUndefined();
    expect(harness.events("Accepted").join()).toContain(
      "The pre-restore data remains on shop-1 in /data/restore/former",
    );
  });
});

test("deleting a restore during preparation removes its Job, its data and its finalizer", async () => {
  harness.createRestore("back");
  await harness.reconcileTimes(2);
  harness.changeRestore("back", {}, "2026-11-21T13:00:00Z");
  await harness.reconcile();
  expect([harness.jobs(), harness.listAgentRequests]).toEqual([[], ["discard prepared of shop-1"]]);
  expect(harness.getRestore("back")).toBeUndefined();
});
