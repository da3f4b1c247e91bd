/** Tests the periodic health check of MySQLBackupStores. */
import { beforeEach, expect, test } from "vitest";
import type { MySQLBackupStore } from "../../../api/kinds/mysqlbackupstore";
import { BackupTestHarness } from "../../../test/kit/controller/backupHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";

const JOB = "main-abcdef01-1";
let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  harness.kube.put({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackupStore",
    metadata: { name: "main", namespace: "platform", uid: "abcdef01-2", generation: 1 },
    spec: { s3: { bucket: "all", prefix: "prod" }, secretName: "keys", allowedNamespaces: ["*"] },
  });
  await harness.sweep();
});
const status = () =>
  (harness.kube.find("MySQLBackupStore platform/main") as unknown as MySQLBackupStore).status;

test("counts a store's backups and size with a Job", async () => {
  expect(status()).toMatchObject({ phase: "Checking", location: "s3://all/prod" });
  expect(harness.getJobConfig(harness.jobs()[0])).toEqual({
    store: { kind: "s3", bucket: "all", prefix: "prod", credentials: "/etc/porpoise/store" },
  });
  harness.startJobs();
  harness.finishJob(JOB, { backups: 12, bytes: 120 * 2 ** 30 });
  await harness.sweep();
  expect(status()).toMatchObject({ phase: "Ready", backups: 12, size: "120Gi" });
  expect(status()?.conditions).toMatchObject([
    { type: "Ready", status: "True", message: "s3://all/prod contains 12 backups and uses 120Gi in total." },
  ]);
  expect(harness.jobs()).toEqual([]);
});

test("reports missing bases until they are put back", async () => {
  harness.startJobs();
  harness.finishJob(JOB, { backups: 2, bytes: 1, differentials: 2, missingBases: ["5e0c/base/1"] });
  await harness.sweep();
  expect(status()).toMatchObject({ phase: "Ready", differentials: 2, missingBases: ["5e0c/base/1"] });
  expect(status()?.conditions?.[0]?.message).toContain("full backups are missing: 5e0c/base/1.");
  harness.kube.collectGarbage();
  harness.nowMs += 3_600_000;
  await harness.sweep();
  harness.startJobs();
  harness.finishJob(JOB, { backups: 3, bytes: 9, differentials: 2 });
  await harness.sweep();
  expect(status()).not.toHaveProperty("missingBases");
});

test("reports why a store is unreachable and checks again after five minutes", async () => {
  harness.startJobs();
  harness.finishJob(JOB, { error: "no bucket all." }, 1);
  await harness.sweep();
  expect(status()).toMatchObject({
    phase: "Unreachable",
    conditions: [{ message: "Failed to check s3://all/prod: no bucket all." }],
  });
  await harness.sweep();
  expect(harness.jobs()).toEqual([]);
  harness.nowMs += 300_000;
  await harness.sweep();
  expect(harness.jobs()).toHaveLength(1);
  expect(status()?.phase).toBe("Unreachable");
});

test("replaces a Job that cannot start when a cluster provides other pod settings", async () => {
  const unschedulable = { type: "PodScheduled", status: "False", message: "untolerated taint" };
  harness.startJobs({ phase: "Pending", conditions: [unschedulable] });
  await harness.sweep();
  expect(status()?.conditions?.[0]?.message).toContain("untolerated taint");
  expect(harness.listDeleteCalls("Job")).toEqual([]);
  const tolerations = [{ key: "databases", operator: "Exists" as const }];
  const backup = { stores: [{ name: "main", ref: { name: "main" } }] };
  harness.kube.put(buildSampleCluster({ pod: { tolerations }, backup }, { namespace: "platform" }));
  await harness.sweep();
  harness.kube.collectGarbage();
  await harness.sweep();
  expect(harness.jobs().map(({ spec }) => spec?.template.spec?.tolerations)).toEqual([tolerations]);
});

test("keeps the blocker that release 0.3.0 recorded when the check times out", async () => {
  const message = "Waits for Kubernetes to make its pod: violates PodSecurity.";
  const conditions = [{ type: "Ready", status: "Unknown", reason: "Checking", message }];
  harness.kube.putStatus(harness.kube.find("MySQLBackupStore platform/main")!, { ...status(), conditions });
  const timedOut = [{ type: "Failed", status: "True", reason: "DeadlineExceeded" }];
  harness.kube.putStatus(harness.jobs()[0], { conditions: timedOut });
  await harness.sweep();
  expect(status()?.conditions?.[0]?.message).toContain(`exceeded its deadline. Last status: ${message}`);
});

test("does not recheck a healthy store within an hour unless its spec changes", async () => {
  harness.startJobs();
  harness.finishJob(JOB, { backups: 1, bytes: 0 });
  await harness.sweep();
  harness.nowMs += 1_800_000;
  await harness.sweep();
  expect(harness.jobs()).toEqual([]);
  const stored = harness.kube.find("MySQLBackupStore platform/main")!;
  harness.kube.update(stored, { metadata: { generation: 2 } });
  await harness.sweep();
  expect(harness.jobs().map(({ metadata }) => metadata.name)).toEqual(["main-abcdef01-2"]);
});
