/** With `deletion.finalBackup`, a deleted cluster keeps serving until it is backed up. */
import { beforeEach, describe, expect, test, vi } from "vitest";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import {
  SUCCESSFUL_BACKUP_RESULT,
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
} from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";
import { KubeError } from "../../../lib/kube/port";
import { decideFinalBackupStep } from "./finalBackup";

const SPEC = { backup: SAMPLE_BACKUP_STORES, deletion: { finalBackup: true, volumes: "delete" as const } };
/** The wait for the archiver has its own tests (finalArchive.test.ts). */
const WITHOUT_ARCHIVE = { ...SPEC, backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } };
const REMEDY = "Set spec.deletion.finalBackup: false to delete the cluster without a backup.";

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  await harness.createReadyCluster(SPEC);
});

/** Simulates kubectl delete. */
function deleteCluster(finalizers = ["porpoise.dev/cleanup"]): void {
  const cluster = harness.cluster();
  const deletionTimestamp = new Date(harness.nowMs).toISOString();
  harness.kube.update(cluster, { metadata: { deletionTimestamp, finalizers } });
}

const listBackups = () => harness.kube.all<MySQLBackup>("MySQLBackup");

/** Simulates the watch, which announces each new backup. */
function announceNewBackups(): string {
  for (const backup of listBackups()) harness.openBackups.update(backup);
  return listBackups().at(-1)?.metadata.name ?? "";
}

/** Deletes the cluster and advances until the final backup's Job is running. */
async function startFinalBackup(): Promise<string> {
  deleteCluster();
  await harness.reconcile();
  const name = announceNewBackups();
  await harness.reconcile();
  harness.startJobs();
  await harness.reconcile();
  return name;
}

const jobName = () => harness.jobs()[0]?.metadata.name ?? "";

test("a deleted cluster keeps serving during its final backup and reports how to skip it", async () => {
  const name = await startFinalBackup();
  expect(name).toMatch(/^shop-final-202611211200$/);
  expect(harness.cluster().status?.phase).toBe("Deleting");
  expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
  expect(harness.condition("Ready").status).toBe("True");
  const { message, ...reconciling } = harness.condition("Reconciling");
  expect(reconciling).toEqual({ status: "True", reason: "FinalBackup" });
  expect(message).toMatch(
    `The deletion of shop is waiting for a final backup. Backup ${name}: Backing up shop-1 to s3:`,
  );
  expect(message).toContain(REMEDY);
});

test("removes the cluster after the final backup succeeds, and keeps the backup restorable", async () => {
  harness.applySpec(WITHOUT_ARCHIVE);
  const name = await startFinalBackup();
  harness.finishJob(jobName(), SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcileTimes(2);
  expect(harness.events("Succeeded")).toContain(`Final backup ${name} succeeded. Deleting cluster shop.`);
  await harness.reconcile();
  expect(harness.listStatefulSetNames()).toEqual([]);
  harness.kube
    .all("Pod")
    .forEach(({ metadata }) => harness.kube.objects.delete(`Pod retail/${metadata.name}`));
  await harness.reconcile();
  expect(harness.kube.all("MySQLCluster")).toEqual([]);
  const backup = harness.backup(name);
  expect(backup?.metadata.ownerReferences).toBeUndefined();
  expect(backup?.spec).toEqual({ cluster: "shop" });
  expect(backup?.status).toMatchObject({ phase: "Succeeded", store: SAMPLE_BACKUP_STORES.stores?.[0] });
  expect(backup?.status?.path).toBeDefined();
});

test("reports a failed final backup, keeps the cluster and retries after ten minutes", async () => {
  const name = await startFinalBackup();
  harness.finishJob(jobName(), { error: "s3: access denied." }, 1);
  await harness.reconcileTimes(2);
  const stalled = harness.condition("Stalled");
  expect(stalled).toMatchObject({ status: "True", reason: "FinalBackup" });
  expect(stalled.message).toMatch(`Backup ${name} failed: s3: access denied. Retrying at 2026-11-21T12:1`);
  expect(harness.condition("Ready").status).toBe("True");
  harness.nowMs += 600_000;
  await harness.reconcile();
  expect(harness.listLiveBackupNames()).toEqual(["shop-final-202611211210"]);
  expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
});

test.each<[string, string, MySQLBackup["spec"]]>([
  ["with another name", "mine", { cluster: "shop" }],
  ["of another cluster", "shop-final-202611211159", { cluster: "other" }],
  [
    "of a cluster in another namespace",
    "shop-final-202611211159",
    { cluster: "shop", clusterNamespace: "web" },
  ],
  ["of one database", "shop-final-202611211159", { cluster: "shop", method: "dump", databases: ["small"] }],
])("does not accept a labelled backup %s as the final backup", async (_, name, spec) => {
  deleteCluster();
  const labels = { "porpoise.dev/final-backup-of": harness.cluster().metadata.uid ?? "" };
  harness.kube.put({
    apiVersion: "porpoise.dev/v1",
    kind: "MySQLBackup",
    spec,
    status: { phase: "Succeeded", path: "5e0c/base/1" },
    metadata: { name, namespace: "retail", uid: "x", labels },
  });
  await harness.reconcileTimes(2);
  expect(harness.cluster().metadata.annotations).not.toHaveProperty("porpoise.dev/final-backup");
  expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
  expect(listBackups()).toHaveLength(2);
});

test("removes the cluster immediately when finalBackup is disabled", async () => {
  await startFinalBackup();
  await harness.reconcileSpec({ ...WITHOUT_ARCHIVE, deletion: { volumes: "delete" } });
  expect(harness.listStatefulSetNames()).toEqual([]);
});

test("reports that a paused cluster cannot take its final backup", async () => {
  harness.applySpec({ ...SPEC, paused: true });
  deleteCluster();
  await harness.reconcile();
  expect(harness.condition("Stalled").message).toBe(
    `The deletion of shop is waiting for a final backup. The backup cannot start while the cluster is paused. ${REMEDY}`,
  );
  expect(harness.listStatefulSetNames()).toEqual(SAMPLE_VOTER_NAMES);
});

test("cancels foreground deletion, which would remove the cluster's objects before the backup", async () => {
  deleteCluster(["porpoise.dev/cleanup", "foregroundDeletion"]);
  await harness.reconcile();
  expect(harness.cluster().metadata.finalizers).toEqual(["porpoise.dev/cleanup"]);
});

test.each([
  ["before the backup", async () => deleteCluster()],
  [
    "during the backup",
    async () => {
      const name = await startFinalBackup();
      harness.kube.objects.delete(`MySQLBackup retail/${name}`);
    },
  ],
])("B11: skips the final backup with a warning when the namespace is deleted %s", async (_, begin) => {
  await begin();
  const warn = vi.fn();
  harness.dependencies = { ...harness.dependencies, log: { info: vi.fn(), warn, error: vi.fn() } };
  vi.spyOn(harness.kube, "create").mockImplementation(async ({ kind }) => {
    const why = "unable to create new content in namespace retail because it is being terminated";
    throw new KubeError(403, `create ${kind}`, why);
  });
  await harness.reconcileTimes(3);
  expect(harness.listStatefulSetNames()).toEqual([]);
  expect(warn.mock.calls.flat()).toContain(
    "skipping the final backup because the namespace is being deleted",
  );
});

test("takes no final backup of a cluster that never had a primary", async () => {
  harness = new BackupTestHarness();
  await harness.createCluster(SPEC);
  deleteCluster();
  await harness.reconcile();
  expect(listBackups()).toEqual([]);
  expect(harness.listStatefulSetNames()).toEqual([]);
});

describe("decideFinalBackupStep", () => {
  const now = new Date("2026-11-21T12:00:00Z");
  const backup = (name: string, status?: object, deletionTimestamp?: string): MySQLBackup =>
    ({ metadata: { name, namespace: "retail", deletionTimestamp }, spec: {}, status }) as never;
  const failed = (minutes: number) => ({
    phase: "Failed",
    endTime: new Date(now.getTime() - minutes * 60_000).toISOString(),
  });

  test.each([
    ["creates a backup when there is none", [], "create"],
    ["ignores a backup that is being deleted", [backup("a", undefined, "2026-11-21T11:00:00Z")], "create"],
    ["waits for an unfinished backup", [backup("a", failed(1)), backup("b")], "wait"],
    [
      "allows the deletion once any backup has succeeded",
      [backup("a", { phase: "Succeeded", path: "5e0c/base/1" }), backup("b")],
      "allowDeletion",
    ],
    ["waits after a recent failure", [backup("a", failed(9)), backup("b", failed(90))], "wait"],
    ["retries ten minutes after a failure", [backup("a", failed(10))], "create"],
  ])("%s", (_, tries, step) => {
    expect(decideFinalBackupStep(tries, now).action).toBe(step);
  });
});
