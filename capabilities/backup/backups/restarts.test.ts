/** Tests that planned changes do not break a backup, and that a backup delays them only for a bounded time. */
import { beforeEach, describe, expect, test } from "vitest";
import {
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
  SUCCESSFUL_BACKUP_RESULT,
} from "../../../test/kit/controller/backupHarness";

const JOB = "nightly-00000001";
const SPEC = { backup: SAMPLE_BACKUP_STORES };

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  await harness.createReadyCluster(SPEC);
  harness.createBackup("nightly", { from: 2 });
  await harness.reconcile();
});

async function requestRollingRestart(): Promise<void> {
  harness.applySpec({ ...SPEC, resources: { requests: { memory: "2Gi" } } });
  harness.simulateHealthyMembers();
  await harness.reconcile();
  harness.syncStatefulSets();
  await harness.reconcile();
}

async function expectSuccessfulRetry(): Promise<void> {
  await harness.reconcile();
  expect(harness.describeBackup("nightly")).toMatch(/^Pending: Attempt 1 failed/);
  harness.kube.collectGarbage();
  harness.nowMs += 60_000;
  await harness.reconcile();
  harness.startJobs();
  harness.finishJob(JOB, SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  expect(harness.backup("nightly")?.status?.phase).toBe("Succeeded");
}

describe("a backup that is copying an instance", () => {
  beforeEach(() => void harness.startJobs());

  test("delays the restart of that instance until the copy is complete", async () => {
    await requestRollingRestart();
    expect(harness.events("Restarted")).toEqual([]);
    expect(harness.cluster().status?.rollout?.waitingFor).toMatch(
      /^MySQLBackup nightly to finish copying shop-2, until .*delete it/,
    );
    harness.reportJobProgress(JOB, { phase: "storing", bytes: 1, bytesPerSecond: 1, totalBytes: 2 });
    await harness.reconcile();
    expect(harness.events("Restarted")).toHaveLength(1);
    expect(JSON.stringify(harness.cluster().status)).not.toContain("to finish copying");
  });

  test("delays the restart for 30 minutes at most, and is then retried", async () => {
    await requestRollingRestart();
    harness.nowMs += 29 * 60_000;
    await harness.reconcile();
    expect(harness.events("Restarted")).toEqual([]);
    harness.nowMs += 60_000;
    await harness.reconcile();
    expect(harness.events("Restarted")).toHaveLength(1);
    harness.syncStatefulSets();
    await expectSuccessfulRetry();
  });

  test("is retried if its Job fails because the source has stopped mysqld", async () => {
    harness.agents.updateMember("shop-2", { mysqld: "down" });
    harness.finishJob(JOB, { error: "Lost the connection." });
    await harness.reconcile();
    harness.simulateHealthyMembers();
    await expectSuccessfulRetry();
  });
});

describe("a backup whose pod cannot be scheduled", () => {
  async function blockJobs(): Promise<void> {
    const conditions = [
      { type: "PodScheduled", status: "False", message: "0/3 nodes are available: 3 Insufficient memory." },
    ];
    harness.startJobs({ phase: "Pending", conditions });
    harness.nowMs += 60_000;
    await harness.reconcile();
  }
  beforeEach(blockJobs);

  test("does not delay a restart", async () => {
    await requestRollingRestart();
    expect(harness.events("Restarted")).toHaveLength(1);
  });

  test("stops further Jobs once a second one with its store and method is blocked too", async () => {
    harness.createBackup("second");
    harness.createBackup("third");
    await harness.reconcile();
    await blockJobs();
    expect(harness.jobs()).toHaveLength(2);
    expect(harness.describeBackup("third")).toMatch(/delete it.*Insufficient memory/);
  });

  test.each(["main", "disk"])("does not delay a backup to store %s", async (store) => {
    harness.createBackup("weekly", { store });
    await harness.reconcile();
    harness.startJobs();
    harness.finishJob("weekly-00000002", SUCCESSFUL_BACKUP_RESULT);
    await harness.reconcile();
    expect(harness.backup("weekly")?.status?.phase).toBe("Succeeded");
  });
});
