/** Tests spec.backup.job.retries with a Job that fails repeatedly. */
import { beforeEach, expect, test } from "vitest";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  await harness.createReadyCluster({
    backup: { ...SAMPLE_BACKUP_STORES, job: { retries: 2, deadline: "1h" } },
  });
  harness.createBackup("nightly");
  await harness.reconcile();
});

const JOB = "nightly-00000001";
const status = () => harness.backup("nightly")?.status;

async function fail(isInterrupted = false): Promise<void> {
  harness.kube.collectGarbage();
  harness.startJobs();
  await harness.reconcile();
  if (isInterrupted) harness.agents.updateMember(status()?.source ?? "", { mysqld: "down" });
  harness.finishJob(JOB, { error: "s3: access denied." }, 1);
  await harness.reconcile();
}

test("retries a backup with growing delays and a new path each time, and then fails it", async () => {
  const pauses: number[] = [];
  for (const number of [1, 2]) {
    await fail();
    const failedAt = harness.nowMs;
    expect(harness.describeBackup("nightly")).toMatch(
      new RegExp(`^Pending: Attempt ${number} failed: s3: access denied\\. Retrying at 2026\\S+Z\\.$`),
    );
    const retryAt = Date.parse(status()?.retryAt ?? "");
    pauses.push(Math.round((retryAt - failedAt) / 10_000));
    harness.nowMs = retryAt - 20_000;
    await harness.reconcile();
    expect(harness.describeBackup("nightly")).toMatch(/^Pending: Attempt/);
    harness.nowMs = retryAt;
    await harness.reconcile();
    expect(harness.describeBackup("nightly")).toMatch(/^Pending: Backing up shop-1/);
  }
  expect(pauses).toEqual([3, 6]);
  await fail();
  expect(harness.describeBackup("nightly")).toBe("Failed: s3: access denied.");
  expect(new Set(harness.jobs().map((job) => harness.getJobConfig(job)["path"])).size).toBe(3);
});

test("starts other backups while a failed backup awaits its retry", async () => {
  await fail();
  harness.createBackup("second");
  await harness.reconcile();
  expect(harness.describeBackup("second")).toMatch(/^Pending: Backing up shop-1/);
});

test("does not retry a backup that exceeded its deadline", async () => {
  harness.startJobs();
  harness.nowMs += 3_600_000;
  await harness.reconcile();
  expect(harness.describeBackup("nightly")).toBe("Failed: The backup exceeded its deadline.");
});

test.each([
  [2, 5],
  [8, 8],
])("a backup whose first %i attempts are interrupted gets %i attempts", async (interruptions, attempts) => {
  for (let attempt = 0; attempt < attempts; attempt += 1) {
    expect(status()?.phase).toBe("Pending");
    await fail(attempt < interruptions);
    harness.simulateHealthyMembers();
    harness.nowMs = Math.max(harness.nowMs, Date.parse(status()?.retryAt ?? ""));
    await harness.reconcile();
  }
  expect(harness.describeBackup("nightly")).toBe("Failed: s3: access denied.");
});
