/** Tests how differential backups choose their base, and that nothing deletes a base that is needed. */
import { Registry } from "prom-client";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { ANNOTATION, LABEL, buildClusterLabels } from "../../../api/kinds/labels";
import type { MySQLBackupSpec } from "../../../api/kinds/mysqlbackup";
import { toObjectRef } from "../../../lib/kube/objects";
import { KubeError } from "../../../lib/kube/port";
import {
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
  SUCCESSFUL_BACKUP_RESULT,
} from "../../../test/kit/controller/backupHarness";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { registerClusterMetrics } from "../../core/metrics/clusterMetrics";
import { resolveRestoreSource } from "../jobs/restoreSource";
import { selectBackupsToPrune } from "./schedule";

const DAY_MS = 86_400_000;
const MIB = 2 ** 20;
const DIFFERENTIAL = { type: "differential" } as const;

let harness: BackupTestHarness;
beforeEach(async () => {
  harness = new BackupTestHarness();
  const backup = { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } };
  await harness.createReadyCluster({ backup, allowedNamespaces: ["web"] });
  await takeBackup("sunday", { from: 2 });
});

const statusOf = (name: string) => harness.backup(name)?.status ?? {};
const failedConditionOf = (name: string) => statusOf(name).conditions?.find(({ type }) => type === "Failed");
const patchBackup = (name: string, change: object) =>
  harness.kube.patch(toObjectRef(harness.backup(name)!), change);
const listBackupNames = () => harness.kube.all("MySQLBackup").map(({ metadata }) => metadata.name);
const listDeletionJobs = () => harness.jobs().filter(({ metadata }) => metadata.name.endsWith("-data"));
const listPathsBeingDeleted = () => listDeletionJobs().map((job) => harness.getJobConfig(job)["path"]);

async function startBackup(name: string, spec: Partial<MySQLBackupSpec>): Promise<void> {
  harness.nowMs += 60_000;
  harness.createBackup(name, spec);
  await harness.reconcile();
  harness.startJobs();
}

/** A full backup stores 100 MiB and a differential one 5 MiB. */
async function takeBackup(name: string, spec: Partial<MySQLBackupSpec> = {}, result: object = {}) {
  await startBackup(name, spec);
  const job = harness.jobs().find(({ metadata }) => metadata.name.startsWith(name))!;
  const { base } = harness.getJobConfig(job);
  const storedBytes = (base === undefined ? 100 : 5) * MIB;
  const endedAt = new Date(harness.nowMs).toISOString();
  const reported = { ...SUCCESSFUL_BACKUP_RESULT, base, storedBytes, endedAt, ...result };
  harness.finishJob(job.metadata.name, reported);
  await harness.reconcile();
  harness.kube.collectGarbage();
  return statusOf(name);
}

const markDeleted = (name: string, deletionPolicy = "delete") =>
  patchBackup(name, {
    metadata: { deletionTimestamp: new Date(harness.nowMs).toISOString() },
    spec: { deletionPolicy },
  });

/** The second sweep sees what the first one has released. */
async function sweepTwice(): Promise<void> {
  await harness.sweep();
  await harness.sweep();
}

async function finishDeletions(result: object = {}): Promise<void> {
  harness.startJobs();
  for (const { metadata } of listDeletionJobs()) harness.finishJob(metadata.name, result);
  await sweepTwice();
}

/** A base is deleted only after its differential backups, so this takes two rounds of Jobs. */
async function completeAllDeletions(): Promise<void> {
  await sweepTwice();
  await finishDeletions();
  await sweepTwice();
  await finishDeletions();
}

async function scrapeMetrics(): Promise<string[]> {
  await harness.sweep();
  const registry = new Registry();
  registerClusterMetrics([registry], {
    cachedClusters: () => [harness.cluster()],
    backupHistory: (cluster) => harness.historyCache.summariseCluster(cluster),
  });
  return (await registry.metrics()).replace(/\{.*\}/g, "").split("\n");
}

describe("choosing the base", () => {
  test("a backup without a type is full", async () => {
    const { type, base, noDifferential } = await takeBackup("monday");
    expect([type, base, noDifferential]).toEqual(["full", undefined, undefined]);
  });

  test("every differential backup refers to the last full backup and reads from its source", async () => {
    const base = { name: "sunday", path: statusOf("sunday").path };
    for (const name of ["monday", "tuesday"])
      expect(await takeBackup(name, DIFFERENTIAL)).toMatchObject({ ...DIFFERENTIAL, base, source: "shop-2" });
    await takeBackup("wednesday");
    expect((await takeBackup("thursday", DIFFERENTIAL)).base?.name).toBe("wednesday");
  });

  test("spec.from and replication lag take precedence over the base's source", async () => {
    expect((await takeBackup("monday", { type: "auto", from: 1 })).source).toBe("shop-1");
    harness.agents.updateMember("shop-2", { lagMs: 60_000 });
    expect(await takeBackup("tuesday", DIFFERENTIAL)).toMatchObject({ ...DIFFERENTIAL, source: "shop-1" });
  });

  test.each([
    ["has failed", { status: { phase: "Failed" } }],
    ["is from an earlier release", { status: { type: null } }],
    ["is being deleted", { metadata: { deletionTimestamp: "2026-11-21T12:00:00Z" } }],
    ["has other data", { status: { path: "other/base/1", location: "s3://shop-mysql/prod/other/base/1" } }],
    ["is in another bucket", { status: { location: "s3://former/1" } }],
    ["is in another service", { status: { store: { s3: { endpoint: "https://minio.example.com" } } } }],
  ])("takes a full backup if the last one %s", async (_, change) => {
    await patchBackup("sunday", change);
    expect((await takeBackup("monday", DIFFERENTIAL)).type).toBe("full");
    expect(harness.describeBackup("monday")).toContain(
      "This is a full backup. No MySQLBackup in this namespace",
    );
  });

  test("ignores dumps and the backups of other namespaces", async () => {
    await takeBackup("export", { method: "dump" });
    expect((await takeBackup("monday", DIFFERENTIAL)).base?.name).toBe("sunday");
    harness.createBackup("guest", DIFFERENTIAL, "web");
    await harness.reconcile();
    expect(harness.backup("guest", "web")?.status?.type).toBe("full");
  });

  test.each([
    [{ type: "auto" }, 6, "differential"],
    [{ type: "auto" }, 6.99, "full"],
    [{ type: "auto", fullEvery: "2d" }, 2, "full"],
    [DIFFERENTIAL, 8, "differential"],
  ] as const)("%o after %s days is %s", async (spec, days, expected) => {
    await patchBackup("sunday", {
      status: { startTime: new Date(harness.nowMs - days * DAY_MS).toISOString() },
    });
    expect((await takeBackup("later", spec)).type).toBe(expected);
  });

  test("auto starts a new cycle once a differential backup exceeds half the size of its base", async () => {
    await takeBackup("monday", { type: "auto" }, { storedBytes: 50 * MIB });
    expect((await takeBackup("tuesday", { type: "auto" }, { storedBytes: 51 * MIB })).type).toBe(
      "differential",
    );
    expect((await takeBackup("wednesday", { type: "auto" })).noDifferential).toContain(
      "tuesday, is more than half",
    );
    expect((await takeBackup("thursday", { type: "auto" })).base?.name).toBe("wednesday");
  });

  test("chooses again if the base is deleted before the choice is recorded", async () => {
    const patchStatus = harness.kube.patchStatus.bind(harness.kube);
    vi.spyOn(harness.kube, "patchStatus").mockImplementation(async (ref, status, version) => {
      if (ref.name === "monday") await markDeleted("sunday");
      return patchStatus(ref, status, version);
    });
    await startBackup("monday", DIFFERENTIAL);
    await harness.reconcile();
    expect(harness.jobs().map((job) => harness.getJobConfig(job)["base"])).toEqual([undefined]);
    expect(statusOf("monday").base).toBeUndefined();
  });
});

describe("deleting a base with its data", () => {
  test("waits for its differential backups and their data to be deleted", async () => {
    const { path, base } = await takeBackup("monday", DIFFERENTIAL);
    await markDeleted("sunday");
    await sweepTwice();
    expect(failedConditionOf("sunday")).toMatchObject({ status: "False", reason: "InUse" });
    expect(harness.events("Queued")).toEqual([
      expect.stringContaining("differential backup monday to be deleted"),
    ]);
    await markDeleted("monday");
    await sweepTwice();
    expect(listPathsBeingDeleted()).toEqual([path]);
    await finishDeletions();
    expect(listPathsBeingDeleted()).toEqual([base?.path]);
    await finishDeletions();
    expect(listBackupNames()).toEqual([]);
  });

  test("waits for a running differential backup, also after a restart, but not for a failed one", async () => {
    await startBackup("monday", DIFFERENTIAL);
    await markDeleted("sunday");
    harness.restartController();
    await sweepTwice();
    expect(listPathsBeingDeleted()).toEqual([]);
    harness.finishJob("monday-00000002", { error: "out of space" }, 1);
    await harness.reconcile();
    await harness.sweep();
    expect(listPathsBeingDeleted()).toEqual([statusOf("sunday").path]);
  });

  test.each([
    ["the differential backup", (path: string) => ({ path })],
    ["the cluster's folder", (path: string) => ({ path: `${path.split("/")[0]}/` })],
    ["the cluster's ID", (path: string) => ({ clusterId: path.split("/")[0] })],
  ])("waits for a restore from %s", async (_, buildSource) => {
    const { path = "" } = await takeBackup("monday", DIFFERENTIAL);
    const config = { store: { kind: "s3" }, data: "/data", ...buildSource(path) };
    const annotations = { [ANNOTATION.job]: JSON.stringify(config) };
    const labels = { ...buildClusterLabels("copy", "restore"), "batch.kubernetes.io/job-name": "reader" };
    const metadata = { name: "reader", namespace: "retail", labels, annotations };
    const pod = { apiVersion: "v1", kind: "Pod", metadata };
    harness.kube.put(pod);
    await markDeleted("sunday");
    await markDeleted("monday");
    await sweepTwice();
    expect(listPathsBeingDeleted()).toEqual([]);
    expect(failedConditionOf("monday")?.message).toContain("the restore in pod reader");
    await harness.kube.patch(toObjectRef(pod), { status: { phase: "Failed" } });
    await harness.sweep();
    expect(listPathsBeingDeleted()).toEqual([path]);
  });

  test("stops waiting when the policy is changed to retain", async () => {
    await takeBackup("monday", DIFFERENTIAL);
    await markDeleted("sunday");
    await harness.sweep();
    await markDeleted("sunday", "retain");
    await harness.sweep();
    expect([listBackupNames(), harness.jobs()]).toEqual([["monday"], []]);
  });

  test("reports that the Job kept the data for a differential backup without an object", async () => {
    await markDeleted("sunday");
    await harness.sweep();
    await finishDeletions({ neededBy: ["5e0c/base/2"] });
    expect(listBackupNames()).toEqual([]);
    expect(harness.events("Refused")).toEqual([
      expect.stringMatching(/^Kept s3:.* still need it: 5e0c\/base\/2\./),
    ]);
  });

  test("does not block the deletion of its namespace, whatever other namespaces claim", async () => {
    const status = await takeBackup("monday", DIFFERENTIAL);
    harness.createBackup("guest", DIFFERENTIAL, "web");
    harness.kube.putStatus(harness.backup("guest", "web")!, status);
    const why = "unable to create new content in namespace retail because it is being terminated";
    vi.spyOn(harness.kube, "create").mockRejectedValue(new KubeError(403, "create", why));
    await markDeleted("sunday");
    await markDeleted("monday");
    await sweepTwice();
    expect(listBackupNames()).toEqual(["guest"]);
  });
});

describe("retention", () => {
  function createSchedule(spec: object): void {
    const creationTimestamp = new Date(harness.nowMs).toISOString();
    harness.kube.put({
      apiVersion: "porpoise.dev/v1",
      kind: "MySQLBackupSchedule",
      metadata: { name: "nightly", namespace: "retail", generation: 1, creationTimestamp },
      spec: { cluster: "shop", schedule: "30 2 * * *", ...spec },
    });
  }

  test("a schedule with type auto takes a differential backup", async () => {
    createSchedule({ immediate: true, template: { type: "auto" } });
    await sweepTwice();
    await harness.reconcile();
    expect(harness.getJobConfig(harness.jobs()[0])["base"]).toBe(statusOf("sunday").path);
  });

  test("keep spares the base of a differential backup that the schedule did not create", async () => {
    await takeBackup("manual", DIFFERENTIAL);
    await takeBackup("tuesday");
    for (const name of ["sunday", "tuesday"])
      await patchBackup(name, { metadata: { labels: { [LABEL.schedule]: "nightly" } } });
    createSchedule({ keep: { last: 1 } });
    harness.restartController();
    await harness.sweeper.schedules.loop.reconcileKey("retail/nightly");
    await completeAllDeletions();
    expect(listBackupNames()).toEqual(["sunday", "manual", "tuesday"]);
    await harness.kube.delete(toObjectRef(harness.backup("manual")!));
    await completeAllDeletions();
    expect(listBackupNames()).toEqual(["tuesday"]);
  });

  test("a base expires only after its differential backups", async () => {
    await patchBackup("sunday", { spec: { expires: "1h" } });
    await takeBackup("monday", { type: "differential", expires: "2d" });
    await takeBackup("tuesday");
    harness.nowMs += DAY_MS;
    await completeAllDeletions();
    expect(listBackupNames()).toEqual(["sunday", "monday", "tuesday"]);
    harness.nowMs += DAY_MS;
    await completeAllDeletions();
    expect(listBackupNames()).toEqual(["tuesday"]);
  });

  test("a differential backup that is re-created and adopted still protects its base", async () => {
    const { base } = await takeBackup("monday", DIFFERENTIAL);
    const { annotations } = harness.backup("monday")!.metadata;
    harness.nowMs += 60_000;
    harness.createBackup("monday", DIFFERENTIAL);
    await patchBackup("monday", { metadata: { annotations } });
    const adoption = { [ANNOTATION.adoptBackups]: harness.cluster().status?.clusterId };
    await harness.kube.patch(toObjectRef(harness.cluster()), { metadata: { annotations: adoption } });
    await harness.reconcile();
    await sweepTwice();
    expect(statusOf("monday")).toMatchObject({ phase: "Succeeded", type: "differential", base });
    expect(harness.historyCache.mayHaveDifferentials(harness.backup("sunday")!)).toBe(true);
  });
});

describe("a base that the Job cannot use", () => {
  const fallBack = (reason: string) =>
    takeBackup("friday", DIFFERENTIAL, { base: undefined, fullBecause: { reason, message: "the cause" } });

  test("leads to a full backup, and leaves the others alone if the base exists", async () => {
    await takeBackup("monday", DIFFERENTIAL);
    const { type, base, noDifferential } = await fallBack("BaseIncompatible");
    const why = "Could not use sunday as the base: the cause.";
    expect([type, base, noDifferential]).toEqual(["full", undefined, why]);
    expect(statusOf("monday").phase).toBe("Succeeded");
  });

  test("causes a warning if it is damaged", async () => {
    await fallBack("BaseDamaged");
    expect(harness.events("Refused")).toEqual([expect.stringContaining("base sunday is damaged")]);
  });

  test("fails together with its differential backups if it is missing", async () => {
    const days = ["monday", "tuesday", "wednesday", "thursday"];
    for (const name of days) await takeBackup(name, DIFFERENTIAL);
    expect((await fallBack("BaseMissing")).phase).toBe("Succeeded");
    for (const name of ["sunday", ...days])
      expect(failedConditionOf(name)).toMatchObject({ status: "True", reason: "BaseMissing" });
    expect(await scrapeMetrics()).toEqual(
      expect.arrayContaining(["porpoise_backups_missing_base 5", "porpoise_backup_failed 0"]),
    );
    const scope = { cluster: buildSampleCluster(), backupNamespace: "retail" };
    expect(await resolveRestoreSource(harness.kube, { backup: "monday" }, scope)).toEqual({
      failure: expect.stringContaining("full backup sunday is missing from the store"),
    });
    const schedule = { spec: { cluster: "shop", schedule: "30 2 * * *", keep: { last: 1 } } };
    const backups = days.map((name) => harness.backup(name)!);
    expect(selectBackupsToPrune(schedule, backups, new Date(harness.nowMs))).toEqual([]);
  });

  test("does not prevent deleting the data of its differential backups, even at the second attempt", async () => {
    const { path } = await takeBackup("monday", DIFFERENTIAL);
    await fallBack("BaseMissing");
    await markDeleted("monday");
    await harness.sweep();
    await finishDeletions({ error: "access denied" });
    harness.kube.collectGarbage();
    harness.nowMs += 120_000;
    await harness.sweep();
    expect(listPathsBeingDeleted()).toEqual([path]);
  });
});

test("metrics report the last backup and the last full backup", async () => {
  await takeBackup("monday", DIFFERENTIAL);
  expect(await scrapeMetrics()).toEqual(
    expect.arrayContaining([
      `porpoise_last_good_backup_size_bytes ${5 * MIB}`,
      `porpoise_last_full_backup_size_bytes ${100 * MIB}`,
      `porpoise_last_full_backup_timestamp_seconds ${Date.parse(statusOf("sunday").endTime ?? "") / 1_000}`,
      "porpoise_backups_missing_base 0",
    ]),
  );
});

test("the history still has a backup's store and version after a sweep", async () => {
  await harness.sweep();
  expect(harness.historyCache.summariseCluster(harness.cluster())?.lastSuccessful).toMatchObject({
    store: "main",
    version: "9.7.4",
  });
});
