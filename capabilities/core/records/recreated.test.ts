/** Tests operations, backups and restores that a backup tool re-creates without their UID and status. */
import { describe, expect, test } from "vitest";
import type { KubeObject } from "../../../lib/kube/objects";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { OperationTestHarness } from "../../../test/kit/controller/operationHarness";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";
import { decideFinalBackupStep } from "../../backup/backups/finalBackup";
import { selectBackupsToPrune } from "../../backup/backups/schedule";

function recreate<T extends KubeObject>(exported: T, change: Partial<KubeObject["metadata"]> = {}): T {
  const metadata = { ...exported.metadata, uid: "another-uid", ownerReferences: [], ...change };
  return { ...exported, metadata, status: undefined };
}

describe("a stop operation", () => {
  async function createStop() {
    const w = new OperationTestHarness();
    await w.createReadyCluster();
    w.createOperation("stop", { type: "stop" });
    return w;
  }

  async function applyToRunningCluster(operation: KubeObject) {
    const w = new OperationTestHarness();
    await w.createReadyCluster();
    w.kube.put(operation);
    await w.sweep();
    await w.run();
    return { isStopped: w.cluster().spec.stopped === true, ...w.status(operation.metadata.name) };
  }

  async function exportFinishedStop() {
    const w = await createStop();
    await w.run();
    await w.run();
    for (const name of w.agents.members.keys()) w.kube.objects.delete(`Pod retail/${name}-0`);
    w.agents.members.clear();
    await w.run();
    expect(w.status("stop").phase).toBe("Succeeded");
    return w.getOperation("stop")!;
  }

  test.each([
    ["a new UID", {}],
    ["its original UID", { uid: "uid-stop" }],
  ])("that has finished keeps its result when it returns with %s", async (_title, change) => {
    expect(await applyToRunningCluster(recreate(await exportFinishedStop(), change))).toMatchObject({
      isStopped: false,
      phase: "Succeeded",
      result: expect.stringMatching(/not run again.*Stopped the cluster/),
    });
  });

  test("that was exported while running fails instead of starting again", async () => {
    const w = await createStop();
    await w.run();
    const found = await applyToRunningCluster(recreate(w.getOperation("stop")!));
    expect(found).toMatchObject({ isStopped: false, phase: "Failed" });
  });

  test("that finished under an earlier release is protected after one resync", async () => {
    const w = await createStop();
    w.forgeStatus("stop", { phase: "Succeeded" });
    await w.sweep();
    const exported = w.getOperation("stop")!;
    await w.sweep();
    expect(w.getOperation("stop")).toEqual(exported);
    const found = await applyToRunningCluster(recreate(exported));
    expect(found).toMatchObject({ isStopped: false, phase: "Succeeded" });
  });

  test("that was exported under an earlier release is recognised by Velero's label", async () => {
    const exported = (await createStop()).getOperation("stop")!;
    const labels = { "velero.io/restore-name": "monday" };
    const found = await applyToRunningCluster(recreate(exported, { labels }));
    expect(found).toMatchObject({ isStopped: false, phase: "Failed" });
  });

  test.each([
    ["is copied under another name", { name: "again" }],
    ["has an unreadable annotation", { annotations: { "porpoise.dev/record": "{" } }],
  ])("that %s is a new request", async (_title, change) => {
    const found = await applyToRunningCluster(recreate(await exportFinishedStop(), change));
    expect(found).toMatchObject({ isStopped: true, phase: "Running" });
  });
});

describe("a re-created backup", () => {
  const path = "5e0c/base/20261121T110000Z-00000001";

  async function recreateBackup() {
    const w = new BackupTestHarness();
    await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    w.createBackup("nightly", { deletionPolicy: "delete" });
    const store = SAMPLE_BACKUP_STORES.stores?.[0];
    const status = { phase: "Succeeded", path, store, endTime: "2026-11-21T11:00:00Z" };
    w.kube.put({ ...w.backup("nightly")!, status } as KubeObject);
    await w.sweep();
    w.kube.put(recreate(w.backup("nightly")!));
    await w.sweep();
    await w.run();
    expect(w.backup("nightly")?.status?.phase).toBe("Succeeded");
    return w;
  }

  test("is not taken again, and a restore by name reads the original data", async () => {
    const source = await recreateBackup();
    expect(source.jobs()).toEqual([]);
    const w = new RestoreTestHarness();
    await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    w.kube.put(source.backup("nightly")!);
    w.createRestore("undo", { backup: "nightly" });
    await w.run();
    await w.run();
    expect(w.getJobConfig(w.jobs()[0])).toMatchObject({ path, store: { bucket: "shop-mysql" } });
  });

  test("never deletes the data, which the original object may still own", async () => {
    const w = await recreateBackup();
    const backup = w.backup("nightly")!;
    w.kube.put({ ...backup, metadata: { ...backup.metadata, deletionTimestamp: "2026-11-21T12:00:00Z" } });
    await w.sweep();
    expect([w.backup("nightly"), w.jobs()]).toEqual([undefined, []]);
  });

  test("neither displaces another backup in retention nor counts as a final backup", async () => {
    const w = await recreateBackup();
    const now = new Date(w.nowMs);
    const recreated = w.backup("nightly")!;
    const older = {
      ...recreated,
      metadata: { name: "older", namespace: "retail" },
      status: { phase: "Succeeded" as const, path, startTime: "2026-11-01T00:00:00Z" },
    };
    const schedule = { spec: { cluster: "shop", schedule: "0 3 * * *", keep: { for: "1h" } } };
    expect(selectBackupsToPrune(schedule, [older, recreated], now, () => false)).toEqual([]);
    expect(decideFinalBackupStep([recreated], now)).toEqual(decideFinalBackupStep([], now));
  });
});

test("a re-created restore does not replace the data again", async () => {
  const w = new RestoreTestHarness();
  await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  w.createRestore("undo", { backup: "missing" });
  await w.run();
  w.kube.put(recreate(w.getRestore("undo")));
  await w.run();
  expect(w.describeRestore("undo")).toMatch(/^Failed.*not run again/);
});
