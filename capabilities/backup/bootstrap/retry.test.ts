/** The error of a new cluster's failed Job stays visible until a retry has succeeded. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import {
  SUCCESSFUL_BACKUP_RESULT,
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
} from "../../../test/kit/controller/backupHarness";
import { VOLUME_SNAPSHOT_TYPE } from "../jobs/snapshots";

const VOLUME = "PersistentVolumeClaim retail/data-shop-0-0";
const FROM_STORE = {
  backup: SAMPLE_BACKUP_STORES,
  bootstrap: { restore: { store: "main", path: "5e0c/base/x" } },
};
const FROM_SQL = {
  backup: SAMPLE_BACKUP_STORES,
  bootstrap: { init: { sqlFrom: [{ store: "main", path: "shop.sql" }] } },
};
const FROM_SNAPSHOT: MySQLClusterSpec = { storage: { dataSource: { name: "monday" } } };

let harness: BackupTestHarness;
beforeEach(() => {
  harness = new BackupTestHarness();
  const metadata = { name: "monday", namespace: "retail" };
  harness.kube.put({ ...VOLUME_SNAPSHOT_TYPE, metadata, status: { readyToUse: true } } as KubeObject);
});

async function create(spec: MySQLClusterSpec): Promise<void> {
  await harness.createCluster(spec, { creationTimestamp: new Date(harness.nowMs).toISOString() });
}

async function endJob(answer: object): Promise<void> {
  harness.startJobs();
  harness.finishJob(harness.jobs()[0].metadata.name, answer);
  await harness.reconcile();
}

function deleteJob(): void {
  harness.kube.objects.delete(`Job retail/${harness.jobs()[0].metadata.name}`);
  harness.kube.collectGarbage();
}

describe.each([
  ["a backup", FROM_STORE, "RestoreFailed", "Restoring"],
  ["a snapshot", FROM_SNAPSHOT, "RestoreFailed", "Restoring"],
  ["SQL files", FROM_SQL, "InitFailed", "Creating"],
])("a new cluster from %s", (_, spec, reason, phase) => {
  test("replaces the unbound claim and the Job when a mistyped StorageClass is corrected", async () => {
    harness.kube.put({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "fast" } });
    const onClass = (base: MySQLClusterSpec, storageClass: string) => ({
      ...base,
      storage: { ...base.storage, storageClass },
    });
    await create(onClass(spec, "typo"));
    harness.kube.putStatus(harness.kube.find(VOLUME)!, { phase: "Pending" });
    await harness.reconcile();
    expect(harness.listDeleteCalls("Job")).toEqual([]);
    harness.applySpec(onClass(spec, "fast"));
    await harness.reconcileTimes(2);
    expect(harness.kube.find(VOLUME)).toMatchObject({ spec: { storageClassName: "fast" } });
    expect(harness.jobs()).toHaveLength(1);
  });

  test("reports the latest error during each retry, across controller restarts", async () => {
    await create(spec);
    for (const error of ["Access denied.", "The disk is full."]) {
      await endJob({ error });
      deleteJob();
      for (let run = 0; run < 2; run += 1) {
        harness.restartController();
        await harness.reconcile();
        harness.startJobs();
        expect(harness.condition("Stalled")).toEqual({
          status: "True",
          reason,
          message: expect.stringContaining(error),
        });
        expect(harness.cluster().status?.phase).toBe(phase);
      }
    }
    await endJob(SUCCESSFUL_BACKUP_RESULT);
    expect(harness.condition("Stalled").status).toBe("False");
    expect(harness.cluster().status?.bootstrapError).toBeUndefined();
  });
});

test("keeps the error when the controller cannot read the volume", async () => {
  await create(FROM_SQL);
  await endJob({ error: "Access denied." });
  const get = harness.kube.get.bind(harness.kube);
  harness.kube.get = (ref) =>
    ref.kind === "PersistentVolumeClaim" ? Promise.reject(new Error("injected")) : get(ref);
  await expect(harness.reconcile()).rejects.toThrow("injected");
  expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "InitFailed" });
});

test("does not keep reporting a wait that has ended", async () => {
  await create({ ...FROM_STORE, backup: {} });
  harness.nowMs += 61_000;
  await harness.reconcile();
  expect(harness.condition("Stalled").reason).toBe("RestoreFailed");
  await harness.reconcileSpec(FROM_STORE);
  expect(harness.condition("Stalled").status).toBe("False");
});

test("retries a snapshot on a new volume when the used one is slow to be deleted", async () => {
  await create(FROM_SNAPSHOT);
  const used = harness.kube.find(VOLUME)!;
  await endJob({ error: "The disk is full." });
  expect(harness.kube.find(VOLUME)).toBeUndefined();
  // Kubernetes keeps a deleted claim until the pod of the failed Job is gone.
  harness.kube.update(used, { metadata: { deletionTimestamp: new Date(harness.nowMs).toISOString() } });
  deleteJob();
  await harness.reconcile();
  harness.kube.objects.delete(VOLUME);
  await harness.reconcile();
  expect(harness.kube.find(VOLUME)).toMatchObject({ spec: { dataSource: { name: "monday" } } });
  expect(harness.jobs()).toHaveLength(1);
});
