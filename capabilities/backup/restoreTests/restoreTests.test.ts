import { Registry } from "prom-client";
import { beforeEach, expect, test } from "vitest";
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule, MySQLBackupScheduleSpec } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../../api/kinds/names";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_CONTROLLER_SETTINGS } from "../../../test/kit/controller/fakes";
import { JobTestHarness } from "../../../test/kit/controller/jobHarness";
import { registerRestoreTestMetrics } from "../../core/metrics/restoreTestMetrics";
import { selectBackupsToPrune } from "../backups/schedule";
import { RestoreTestController } from "./controller";
import { needsRestoreTestReconcile } from "./status";

const HOUR_MS = 3_600_000;
const DAILY = { schedule: "0 6 * * *" };
const PASSED = { recoverySeconds: 754, restoredTo: "2026-11-21T11:59:40.000000Z" };
const [MAIN_STORE, OTHER_STORE] = SAMPLE_BACKUP_STORES.stores!;

let harness: JobTestHarness;
let controller: RestoreTestController;
let namespace: string;

const now = () => new Date(harness.nowMs);
const readSchedule = () =>
  harness.kube.find<MySQLBackupSchedule>(`MySQLBackupSchedule ${namespace}/nightly`)!;
const readStatus = () => readSchedule().status?.restoreTest;
const reconcile = () => controller.loop.reconcileKey(`${namespace}/nightly`);

function restartController(): void {
  controller = new RestoreTestController({ kube: harness.kube, now }, SAMPLE_CONTROLLER_SETTINGS);
}

function putCluster(spec: MySQLClusterSpec = {}): void {
  harness.kube.put({
    apiVersion: API_VERSION,
    kind: "MySQLCluster",
    metadata: { name: "shop", namespace: "retail", uid: "cluster-uid" },
    spec: { backup: SAMPLE_BACKUP_STORES, ...spec },
    status: { clusterId: "5e0c", image: "mysql:pinned", backup: { restorableFrom: "2026-11-14T00:00:00Z" } },
  });
}

function putBackup(name: string, ageHours: number, spec: object = {}, status: object = {}): MySQLBackup {
  const endTime = new Date(harness.nowMs - ageHours * HOUR_MS).toISOString();
  const backup = {
    apiVersion: API_VERSION,
    kind: "MySQLBackup",
    metadata: { name, namespace, labels: { [LABEL.cluster]: "shop" } },
    spec: { cluster: "shop", clusterNamespace: "retail", ...spec },
    status: {
      phase: "Succeeded",
      path: `5e0c/base/${name}`,
      store: { ...MAIN_STORE },
      startTime: endTime,
      endTime,
      ...status,
    },
  } as MySQLBackup;
  harness.kube.put(backup);
  return backup;
}

async function applySchedule(spec: Partial<MySQLBackupScheduleSpec> = {}, request?: string): Promise<void> {
  const annotations = request === undefined ? {} : { [ANNOTATION.testRestore]: request };
  harness.kube.put({
    apiVersion: API_VERSION,
    kind: "MySQLBackupSchedule",
    metadata: { name: "nightly", namespace, uid: "4b0c1a5e-0000", generation: 1, annotations },
    spec: {
      cluster: "shop",
      clusterNamespace: "retail",
      schedule: "30 2 * * *",
      immediate: true,
      restoreTest: DAILY,
      ...spec,
    },
    status: readSchedule()?.status,
  } as MySQLBackupSchedule);
  await reconcile();
}

async function finishJob(result: object, exitCode = 0): Promise<void> {
  harness.nowMs += 60_000;
  harness.startJobs();
  harness.finishJob(harness.jobs()[0].metadata.name, result, exitCode);
  await reconcile();
}

function expectCleanedUp(reason: string): void {
  expect(readStatus()).toMatchObject({ phase: "Scheduled", lastResult: { reason } });
  expect(readStatus()?.current).toBeUndefined();
  expect(harness.jobs()).toEqual([]);
}

async function scrape(): Promise<string[]> {
  const registry = new Registry();
  registerRestoreTestMetrics(
    [registry],
    () => [harness.cluster()],
    () => [readSchedule()],
  );
  return (await registry.metrics()).split("\n").filter((line) => line.startsWith("porpoise"));
}

beforeEach(() => {
  harness = new JobTestHarness();
  harness.nowMs = Date.parse("2026-11-21T12:00:00Z");
  namespace = "retail";
  restartController();
  putCluster();
  putBackup("latest", 10);
});

test("runs one test after missed runs, records the recovery time and deletes the Job", async () => {
  await applySchedule({ immediate: false });
  const isDue = () =>
    needsRestoreTestReconcile(
      { ...readSchedule(), status: { observedGeneration: 1, restoreTest: readStatus() } },
      now(),
    );
  expect(readStatus()).toMatchObject({ phase: "Scheduled", nextRun: "2026-11-22T06:00:00Z" });
  expect(isDue()).toBe(false);
  harness.nowMs += 72 * HOUR_MS;
  expect(isDue()).toBe(true);
  await reconcile();
  await finishJob(PASSED);
  expectCleanedUp("Succeeded");
  expect(readStatus()?.lastSuccess).toEqual({ backup: "latest", endTime: "2026-11-24T12:01:00Z", ...PASSED });
  expect(isDue()).toBe(false);
});

test("gives the Job both keys, the assertion, the cluster's image and a volume that fits the data", async () => {
  putCluster({
    encryption: { keyring: { secretName: "keyring" } },
    backup: { ...SAMPLE_BACKUP_STORES, encryption: { secretName: "backup-key" } },
  });
  putBackup("large", 1, {}, { dataSize: "100Gi" });
  await applySchedule({ restoreTest: { ...DAILY, assertion: { sql: "SELECT 1", timeout: "1m" } } });
  const job = harness.jobs()[0];
  expect(harness.getJobConfig(job)).toMatchObject({
    path: "5e0c/base/large",
    to: { latest: true },
    key: "/etc/porpoise/key/key",
    encryption: { secretName: "keyring" },
    assertion: { sql: "SELECT 1", timeoutMs: 60_000 },
  });
  const { containers, volumes = [] } = job.spec!.template.spec!;
  expect(containers[0]?.image).toBe("mysql:pinned");
  expect(volumes.flatMap(({ secret }) => secret?.secretName ?? [])).toEqual(
    expect.arrayContaining(["backup-key", "s3-keys"]),
  );
  expect(JSON.stringify(volumes)).not.toContain("shop-system");
  expect(volumes.flatMap(({ ephemeral }) => ephemeral?.volumeClaimTemplate?.spec.resources ?? [])).toEqual([
    { requests: { storage: "120Gi" } },
  ]);
  expect(job.metadata.ownerReferences).toMatchObject([{ kind: "MySQLBackupSchedule" }]);
});

test("ignores backups that failed, hold former data, or have another store or method", async () => {
  putBackup("older", 20);
  putBackup("failed", 1, {}, { phase: "Failed" });
  putBackup("former", 1, {}, { path: "ffff/base/former" });
  putBackup("elsewhere", 1, {}, { store: OTHER_STORE });
  putBackup("dump", 1, { method: "dump" });
  await applySchedule();
  expect(readStatus()?.current?.backup).toBe("latest");
});

test.each([
  [
    "of the original, in a copy of the cluster",
    { annotations: { [ANNOTATION.backupWriter]: "original-uid" } },
    {},
  ],
  ["from before the current timeline", {}, { timelineStarts: ["2026-11-21T11:00:00Z"] }],
])("does not test a backup %s", async (_, metadata, backup) => {
  const cluster = harness.cluster();
  harness.kube.put({
    ...cluster,
    metadata: { ...cluster.metadata, ...metadata },
    status: { ...cluster.status, backup },
  });
  await applySchedule();
  expect(readStatus()?.message).toContain("Waiting for a successful backup");
});

test("tests the backup with the newest data, and not one that ended later or is dated in the future", async () => {
  putBackup("slow", 1, {}, { startTime: "2026-11-20T12:00:00Z", dataTime: "2026-11-20T13:00:00Z" });
  putBackup("ahead", -720);
  await applySchedule();
  expect(readStatus()?.current?.backup).toBe("latest");
});

const FALSE_ASSERTION = { reason: "AssertionFailed", message: "It is false." };

test.each([
  ["a success", PASSED, `${PASSED.restoredTo}, the last archived commit`],
  ["a failure", { ...PASSED, fault: FALSE_ASSERTION }, `${PASSED.restoredTo}, the last archived commit`],
  [
    "a failure without binary logs",
    { recoverySeconds: 1, fault: FALSE_ASSERTION },
    "2026-11-21T02:00:00.000Z, the time of the backup's data",
  ],
])("states the recovery point of %s", async (_, result, point) => {
  await applySchedule();
  await finishJob(result);
  expect(readStatus()?.lastResult?.message).toContain(`. The recovery point was ${point}.`);
});

test.each([
  ["a dump", 1, { method: "dump" }, {}],
  ["a backup in another store", 1, { store: "disk" }, { store: OTHER_STORE }],
  ["a backup from before the recovery window", 500, {}, {}],
] as const)("replays no binary logs after %s", async (_, ageHours, template, status) => {
  putBackup("latest", ageHours, template, status);
  await applySchedule({ template });
  expect(harness.getJobConfig(harness.jobs()[0])).not.toHaveProperty("to");
});

test("waits for the first backup, and while the cluster is paused", async () => {
  putBackup("latest", 0, {}, { phase: "Running" });
  await applySchedule();
  expect(readStatus()?.message).toContain("Waiting for a successful backup");
  harness.nowMs += 5 * HOUR_MS;
  putBackup("latest", 0);
  putCluster({ paused: true });
  await reconcile();
  expect(readStatus()?.message).toContain("spec.paused");
  putCluster();
  await reconcile();
  expect(harness.jobs()).toHaveLength(1);
});

test.each([
  ["RestoreFailed", { error: "a part is corrupt" }, 1],
  [
    "AssertionFailed",
    { recoverySeconds: 1, fault: { reason: "AssertionFailed", message: "It is false." } },
    0,
  ],
])("cleans up after %s, and keeps exporting the last success", async (reason, result, exitCode) => {
  await applySchedule();
  await finishJob(PASSED);
  await applySchedule({}, "again");
  await finishJob(result, exitCode);
  expectCleanedUp(reason);
  const labels = '{namespace="retail",cluster="shop",schedule="nightly"}';
  expect(await scrape()).toEqual(
    expect.arrayContaining([
      `porpoise_restore_test_last_success_timestamp_seconds${labels} ${Date.parse("2026-11-21T12:01:00Z") / 1_000}`,
      `porpoise_restore_test_recovery_seconds${labels} 754`,
      `porpoise_restore_test_failed${labels} 1`,
    ]),
  );
});

test.each([
  ["2020-01-01", false, true],
  ["2020-01-01", true, false],
  ["2200-01-01", false, false],
])("tests enabled on %s with suspend=%s expect a success: %s", async (date, suspend, isExpected) => {
  harness.nowMs = Date.parse(date);
  await applySchedule({ suspend });
  expect((await scrape()).some((line) => line.includes("expected_since"))).toBe(isExpected);
});

test("shows the Job's progress, and extends its deadline while it advances", async () => {
  await applySchedule();
  harness.startJobs();
  const [job] = harness.jobs();
  harness.kube.update(job, { metadata: { creationTimestamp: now().toISOString() } });
  harness.nowMs += 20 * HOUR_MS;
  const progress = { bytes: 1_024, totalBytes: 4_096, bytesPerSecond: 1, advancedAtMs: harness.nowMs };
  harness.reportJobProgress(job.metadata.name, { phase: "fetching", ...progress });
  await reconcile();
  expect(readStatus()).toMatchObject({ phase: "Running", message: expect.stringContaining("25%") });
  expect(harness.jobs().map(({ spec }) => spec?.activeDeadlineSeconds)).toEqual([44 * 3_600]);
});

test("fails a test whose pod does not start", async () => {
  await applySchedule();
  harness.startJobs({ phase: "Pending" });
  harness.nowMs += HOUR_MS;
  await reconcile();
  expectCleanedUp("NotStarted");
});

test.each(["Job", "MySQLCluster"])("fails a running test whose %s is deleted", async (kind) => {
  await applySchedule();
  harness.startJobs();
  await reconcile();
  harness.kube.objects.delete(`${kind} retail/${harness.kube.all(kind)[0].metadata.name}`);
  await reconcile();
  expectCleanedUp("RestoreFailed");
});

test("cancels a test when tests are disabled", async () => {
  await applySchedule();
  await applySchedule({ restoreTest: { ...DAILY, enabled: false } });
  expect([readStatus(), harness.jobs()]).toEqual([undefined, []]);
});

test("keeps the result and deletes the Job after an interrupted cleanup", async () => {
  await applySchedule();
  const remove = harness.kube.delete.bind(harness.kube);
  harness.kube.delete = () => Promise.reject(new Error("connection lost"));
  await expect(finishJob(PASSED)).rejects.toThrow("connection lost");
  harness.kube.delete = remove;
  restartController();
  await reconcile();
  expectCleanedUp("Succeeded");
});

test("protects the backup under test from retention, also across a restart", async () => {
  await applySchedule({ keep: { last: 1 } });
  const backups = [putBackup("older", 20), putBackup("latest", 10), putBackup("newer", 0)];
  const listPruned = () =>
    selectBackupsToPrune(readSchedule(), backups, now(), (one) => controller.isUnderTest(one)).map(
      ({ metadata }) => metadata.name,
    );
  restartController();
  expect(listPruned()).toEqual([]);
  await controller.sweep();
  expect(listPruned()).toEqual(["older"]);
  await finishJob(PASSED);
  expect(listPruned()).toEqual(["older", "latest"]);
});

test("a suspended schedule tests only on request", async () => {
  await applySchedule({ suspend: true });
  expect([readStatus()?.phase, harness.jobs()]).toEqual(["Suspended", []]);
  await applySchedule({ suspend: true }, "now");
  await finishJob(PASSED);
  expect(readStatus()).toMatchObject({ phase: "Suspended", lastSuccess: PASSED });
});

test("reports an invalid cron expression that bypassed admission", async () => {
  await applySchedule({ restoreTest: { schedule: "*/90 * * * *" } });
  expect(readStatus()).toMatchObject({
    phase: "Invalid",
    message: expect.stringContaining("spec.restoreTest.schedule: "),
  });
});

test("a schedule in another namespace needs trust, and its deletion removes the Job", async () => {
  namespace = "west";
  putBackup("latest", 1);
  putCluster({ allowedNamespaces: ["west"] });
  await applySchedule();
  expect(readStatus()?.message).toContain("trustedNamespaces");
  expect([harness.jobs(), await scrape()]).toEqual([[], []]);
  putCluster({ trustedNamespaces: ["west"] });
  await reconcile();
  expect(harness.jobs()).toMatchObject([{ metadata: { namespace: "retail" } }]);
  harness.kube.objects.delete("MySQLBackupSchedule west/nightly");
  await controller.sweep();
  expect(harness.jobs()).toEqual([]);
});
