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
    const harness = new OperationTestHarness();
    await harness.createReadyCluster();
    harness.createOperation("stop", { type: "stop" });
    return harness;
  }

  async function applyToRunningCluster(operation: KubeObject) {
    const harness = new OperationTestHarness();
    await harness.createReadyCluster();
    harness.kube.put(operation);
    await harness.sweep();
    await harness.reconcile();
    return { isStopped: harness.cluster().spec.stopped === true, ...harness.status(operation.metadata.name) };
  }

  async function exportFinishedStop() {
    const harness = await createStop();
    await harness.reconcileTimes(2);
    for (const name of harness.agents.members.keys()) harness.kube.objects.delete(`Pod retail/${name}-0`);
    harness.agents.members.clear();
    await harness.reconcile();
    expect(harness.status("stop").phase).toBe("Succeeded");
    return harness.getOperation("stop")!;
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
    const harness = await createStop();
    await harness.reconcile();
    const found = await applyToRunningCluster(recreate(harness.getOperation("stop")!));
    expect(found).toMatchObject({ isStopped: false, phase: "Failed" });
  });

  test("that finished under an earlier release is protected after one resync", async () => {
    const harness = await createStop();
    harness.forgeStatus("stop", { phase: "Succeeded" });
    await harness.sweep();
    const exported = harness.getOperation("stop")!;
    await harness.sweep();
    expect(harness.getOperation("stop")).toEqual(exported);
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
    const harness = new BackupTestHarness();
    await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    harness.createBackup("nightly", { deletionPolicy: "delete" });
    const store = SAMPLE_BACKUP_STORES.stores?.[0];
    const status = { phase: "Succeeded", path, store, endTime: "2026-11-21T11:00:00Z" };
    harness.kube.putStatus(harness.backup("nightly")!, status);
    await harness.sweep();
    harness.kube.put(recreate(harness.backup("nightly")!));
    await harness.sweep();
    await harness.reconcile();
    expect(harness.backup("nightly")?.status?.phase).toBe("Succeeded");
    return harness;
  }

  test("is not taken again, and a restore by name reads the original data", async () => {
    const source = await recreateBackup();
    expect(source.jobs()).toEqual([]);
    const harness = new RestoreTestHarness();
    await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    harness.kube.put(source.backup("nightly")!);
    harness.createRestore("undo", { backup: "nightly" });
    await harness.reconcileTimes(2);
    expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({ path, store: { bucket: "shop-mysql" } });
  });

  test("never deletes the data, which the original object may still own", async () => {
    const harness = await recreateBackup();
    const backup = harness.backup("nightly")!;
    harness.kube.update(backup, { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } });
    await harness.sweep();
    expect([harness.backup("nightly"), harness.jobs()]).toEqual([undefined, []]);
  });

  test("neither displaces another backup in retention nor counts as a final backup", async () => {
    const harness = await recreateBackup();
    const now = new Date(harness.nowMs);
    const recreated = harness.backup("nightly")!;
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
  const harness = new RestoreTestHarness();
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  harness.createRestore("undo", { backup: "missing" });
  await harness.reconcile();
  harness.kube.put(recreate(harness.getRestore("undo")));
  await harness.reconcile();
  expect(harness.describeRestore("undo")).toMatch(/^Failed.*not run again/);
});
