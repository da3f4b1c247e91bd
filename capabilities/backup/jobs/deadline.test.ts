/** Long Jobs are limited by their progress, and sized for the cluster's instances. */
import { beforeEach, describe, expect, test } from "vitest";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { RestoreTestHarness } from "../../../test/kit/controller/restoreHarness";

const HOUR_MS = 3_600_000;
const STORED = { store: "main", path: "5e0c/base/20261121T023000Z-4b0c1a5e" };

let harness: BackupTestHarness;
beforeEach(() => void (harness = new BackupTestHarness()));

const getJob = () => harness.jobs()[0];
const getDeadlineHours = (): number => Math.round(getJob().spec!.activeDeadlineSeconds! / 3_600);

async function startJob(): Promise<void> {
  await harness.reconcileTimes(2);
  harness.startJobs();
}

async function advanceFor(hours: number, clockSkewMs = 0): Promise<void> {
  harness.nowMs += hours * HOUR_MS;
  const advancedAtMs = harness.nowMs + clockSkewMs;
  harness.reportJobProgress(getJob().metadata.name, {
    phase: "checking",
    bytes: 1,
    totalBytes: 2,
    bytesPerSecond: 1,
    advancedAtMs,
  });
  await harness.reconcile();
}

async function startBackup(deadline?: string): Promise<void> {
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
  harness.createBackup("nightly", deadline === undefined ? {} : { deadline });
  await startJob();
}

async function startInPlaceRestore(requests = { cpu: "1", memory: "2Gi" }): Promise<void> {
  const restores = (harness = new RestoreTestHarness());
  await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES, resources: { requests } });
  restores.createRestore("undo", { ...STORED, to: { latest: true } });
  await startJob();
}

async function startBootstrap(): Promise<void> {
  harness.kube.put(buildSampleCluster({ backup: SAMPLE_BACKUP_STORES, bootstrap: { restore: STORED } }));
  await startJob();
}

describe.each([
  ["a backup", startBackup],
  ["an in-place restore", startInPlaceRestore],
  ["a bootstrap", startBootstrap],
])("the deadline of %s", (_, start) => {
  test("stays a day after the Job's last progress", async () => {
    await start();
    await advanceFor(20, 100 * HOUR_MS);
    expect(getDeadlineHours()).toBe(44);
    await advanceFor(20);
    expect(getDeadlineHours()).toBe(64);
    harness.nowMs += 10 * HOUR_MS;
    await harness.reconcile();
    expect(getDeadlineHours()).toBe(64);
  });
});

test("progress does not extend a deadline that the user set", async () => {
  await startBackup("6h");
  await advanceFor(5);
  expect(getDeadlineHours()).toBe(6);
  await advanceFor(2);
  expect(harness.describeBackup("nightly")).toBe("Failed: The backup exceeded its deadline.");
});

test.each([
  [
    { cpu: "1", memory: "2Gi" },
    { cpu: "2", memory: "2Gi" },
  ],
  [
    { cpu: "16", memory: "64Gi" },
    { cpu: "16", memory: "16Gi" },
  ],
])("a replay beside instances with %j has the limits %j and small requests", async (instance, limits) => {
  await startInPlaceRestore(instance);
  expect(getJob().spec?.template.spec?.containers[0]?.resources).toEqual({
    requests: { cpu: "250m", memory: "1Gi" },
    limits,
  });
});
