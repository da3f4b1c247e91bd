/** The error of a new cluster's failed Job stays visible until a retry has succeeded. */
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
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

let w: BackupTestHarness;
beforeEach(() => {
  w = new BackupTestHarness();
  const metadata = { name: "monday", namespace: "retail" };
  w.kube.put({ ...VOLUME_SNAPSHOT_TYPE, metadata, status: { readyToUse: true } } as KubeObject);
});

async function create(spec: MySQLClusterSpec): Promise<void> {
  w.kube.put(buildSampleCluster(spec, { creationTimestamp: new Date(w.nowMs).toISOString() }));
  await w.run();
}

async function endJob(answer: object): Promise<void> {
  w.startJobs();
  w.finishJob(w.jobs()[0].metadata.name, answer);
  await w.run();
}

function deleteJob(): void {
  w.kube.objects.delete(`Job retail/${w.jobs()[0].metadata.name}`);
  w.collectGarbage();
}

describe.each([
  ["a backup", FROM_STORE, "RestoreFailed", "Restoring"],
  ["a snapshot", FROM_SNAPSHOT, "RestoreFailed", "Restoring"],
  ["SQL files", FROM_SQL, "InitFailed", "Creating"],
])("a new cluster from %s", (_, spec, reason, phase) => {
  test("replaces the unbound claim and the Job when a mistyped StorageClass is corrected", async () => {
    w.kube.put({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "fast" } });
    const onClass = (base: MySQLClusterSpec, storageClass: string) => ({
      ...base,
      storage: { ...base.storage, storageClass },
    });
    await create(onClass(spec, "typo"));
    w.kube.put({ ...w.kube.find(VOLUME), status: { phase: "Pending" } } as KubeObject);
    await w.run();
    expect(w.listDeleteCalls("Job")).toEqual([]);
    w.applySpec(onClass(spec, "fast"));
    await w.run();
    await w.run();
    expect(w.kube.find(VOLUME)).toMatchObject({ spec: { storageClassName: "fast" } });
    expect(w.jobs()).toHaveLength(1);
  });

  test("reports the latest error during each retry, across controller restarts", async () => {
    await create(spec);
    for (const error of ["Access denied.", "The disk is full."]) {
      await endJob({ error });
      deleteJob();
      for (let run = 0; run < 2; run += 1) {
        w.restartController();
        await w.run();
        w.startJobs();
        expect(w.condition("Stalled")).toEqual({
          status: "True",
          reason,
          message: expect.stringContaining(error),
        });
        expect(w.cluster().status?.phase).toBe(phase);
      }
    }
    await endJob(SUCCESSFUL_BACKUP_RESULT);
    expect(w.condition("Stalled").status).toBe("False");
    expect(w.cluster().status?.bootstrapError).toBeUndefined();
  });
});

test("keeps the error when the controller cannot read the volume", async () => {
  await create(FROM_SQL);
  await endJob({ error: "Access denied." });
  const get = w.kube.get.bind(w.kube);
  w.kube.get = (ref) =>
    ref.kind === "PersistentVolumeClaim" ? Promise.reject(new Error("injected")) : get(ref);
  await expect(w.run()).rejects.toThrow("injected");
  expect(w.condition("Stalled")).toMatchObject({ status: "True", reason: "InitFailed" });
});

test("does not keep reporting a wait that has ended", async () => {
  await create({ ...FROM_STORE, backup: {} });
  w.nowMs += 61_000;
  await w.run();
  expect(w.condition("Stalled").reason).toBe("RestoreFailed");
  w.applySpec(FROM_STORE);
  await w.run();
  expect(w.condition("Stalled").status).toBe("False");
});

test("retries a snapshot on a new volume when the used one is slow to be deleted", async () => {
  await create(FROM_SNAPSHOT);
  const used = w.kube.find(VOLUME)!;
  await endJob({ error: "The disk is full." });
  expect(w.kube.find(VOLUME)).toBeUndefined();
  // Kubernetes keeps a deleted claim until the pod of the failed Job is gone.
  w.kube.put({ ...used, metadata: { ...used.metadata, deletionTimestamp: new Date(w.nowMs).toISOString() } });
  deleteJob();
  await w.run();
  w.kube.objects.delete(VOLUME);
  await w.run();
  expect(w.kube.find(VOLUME)).toMatchObject({ spec: { dataSource: { name: "monday" } } });
  expect(w.jobs()).toHaveLength(1);
});
