import { expect, test } from "vitest";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { VOLUME_SNAPSHOT_TYPE } from "../jobs/snapshots";
import { buildIdleSchedule } from "../../../test/kit/controller/retentionFixtures";
import { selectBackupsToPrune } from "./schedule";

const PATH = "5e0c/base/20261120T110000Z-0000000a";

async function recreateBackup({
  adopts = "5e0c",
  namespace = "retail",
  ...change
}: Record<string, string> = {}) {
  const harness = new BackupTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES, allowedNamespaces: ["tenant"] });
  const cluster = harness.cluster();
  const annotations = { ...cluster.metadata.annotations, "porpoise.dev/adopt-backups": adopts };
  harness.kube.put({ ...cluster, metadata: { ...cluster.metadata, annotations } });
  harness.createBackup("old", { deletionPolicy: "delete" }, namespace);
  const data = { store: "main", path: PATH, ...change };
  const record = {
    name: "old",
    uid: "0000000a",
    outcome: { phase: "Succeeded", endTime: "2026-11-20T11:05:00Z", data },
  };
  const backup = harness.backup("old", namespace)!;
  harness.kube.put({
    ...backup,
    metadata: { ...backup.metadata, annotations: { "porpoise.dev/record": JSON.stringify(record) } },
  });
  await harness.reconcile();
  return harness;
}

async function deleteOldBackup(harness: BackupTestHarness) {
  const backup = harness.backup("old")!;
  harness.kube.update(backup, { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } });
  await harness.sweep();
}

test("retention expires an adopted backup by its original time and deletes its data", async () => {
  const harness = await recreateBackup();
  await harness.sweep();
  const old = harness.backup("old")!;
  const newer = {
    ...old,
    metadata: { name: "newer", namespace: "retail" },
    status: { ...old.status, startTime: "2026-11-20T11:00:01Z" },
  };
  const schedule = buildIdleSchedule({ keep: { last: 1 } });
  expect(selectBackupsToPrune(schedule, [old, newer], new Date(harness.nowMs))).toEqual([old]);
  await deleteOldBackup(harness);
  expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({
    path: PATH,
    store: { bucket: "shop-mysql" },
  });
});

test("deleting an adopted snapshot backup deletes the original's VolumeSnapshot", async () => {
  const harness = await recreateBackup({ snapshot: "old-0000000a" });
  const snapshot = {
    ...VOLUME_SNAPSHOT_TYPE,
    metadata: { name: "old-0000000a", namespace: "retail" },
    status: { readyToUse: true },
  };
  harness.kube.put(snapshot);
  await harness.sweep();
  await deleteOldBackup(harness);
  expect(harness.kube.find("VolumeSnapshot retail/old-0000000a")).toBeUndefined();
});

test.each<[string, Record<string, string>]>([
  ["the cluster names another ID", { adopts: "77aa" }],
  ["it belongs to a tenant", { namespace: "tenant" }],
  ["its path is a whole folder", { path: "5e0c/base" }],
  ["its path leaves the folder", { path: `5e0c/../${PATH}` }],
  ["its time is in the future", { path: PATH.replace("2026", "2027") }],
  ["the cluster does not have its store", { store: "other" }],
  ["its VolumeSnapshot has not been restored", { snapshot: "old-0000000a" }],
])("a re-created backup is not adopted if %s", async (_title, change) => {
  const harness = await recreateBackup(change);
  await harness.sweep();
  const { phase, path } = harness.backup("old", change["namespace"])?.status ?? {};
  expect([phase, path]).toEqual(["Succeeded", undefined]);
});

test("a re-created backup is not adopted while the original exists in another namespace", async () => {
  const harness = await recreateBackup();
  harness.createBackup("old", {}, "production");
  harness.kube.putStatus(harness.backup("old", "production")!, { phase: "Succeeded", path: PATH });
  await harness.sweep();
  expect(harness.backup("old")?.status?.path).toBeUndefined();
});
