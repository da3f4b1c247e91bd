/** Tests spec.backup.job.retries with a Job that fails repeatedly. */
import { beforeEach, expect, test } from "vitest";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

let w: BackupTestHarness;
beforeEach(async () => {
  w = new BackupTestHarness();
  await w.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, job: { retries: 2, deadline: "1h" } } });
  w.createBackup("nightly");
  await w.run();
});

const JOB = "nightly-00000001";
const status = () => w.backup("nightly")?.status;

async function fail(): Promise<void> {
  w.startJobs();
  await w.run();
  w.finishJob(JOB, { error: "s3: access denied." }, 1);
  await w.run();
}

test("retries a backup with growing delays and a new path each time, and then fails it", async () => {
  const pauses: number[] = [];
  for (const number of [1, 2]) {
    await fail();
    const failedAt = w.nowMs;
    expect(w.describeBackup("nightly")).toMatch(
      new RegExp(`^Pending: Attempt ${number} failed: s3: access denied\\. Retrying at 2026\\S+Z\\.$`),
    );
    const retryAt = Date.parse(status()?.retryAt ?? "");
    pauses.push(Math.round((retryAt - failedAt) / 10_000));
    w.nowMs = retryAt - 20_000;
    await w.run();
    expect(w.describeBackup("nightly")).toMatch(/^Pending: Attempt/);
    w.nowMs = retryAt;
    await w.run();
    expect(w.describeBackup("nightly")).toMatch(/^Pending: Backing up shop-1/);
  }
  expect(pauses).toEqual([3, 6]);
  await fail();
  expect(w.describeBackup("nightly")).toBe("Failed: s3: access denied.");
  expect(new Set(w.jobs().map((job) => w.getJobConfig(job)["path"])).size).toBe(3);
});

test("starts other backups while a failed backup awaits its retry", async () => {
  await fail();
  w.createBackup("second");
  await w.run();
  expect(w.describeBackup("second")).toMatch(/^Pending: Backing up shop-1/);
});

test("does not retry a backup that exceeded its deadline", async () => {
  w.startJobs();
  w.nowMs += 3_600_000;
  await w.run();
  expect(w.describeBackup("nightly")).toBe("Failed: The backup exceeded its deadline.");
});
