/**
 * Tests bootstrapping from a backup, where the first instance's volume is filled before any instance exists.
 */
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import {
  buildSampleCluster,
  expectToMatchGoldenFile,
  omitServerFields,
} from "../../../test/kit/controller/fakes";
import {
  SUCCESSFUL_BACKUP_RESULT,
  BackupTestHarness,
  SAMPLE_BACKUP_STORES,
} from "../../../test/kit/controller/backupHarness";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { reconcileCluster } from "../../core/loop/reconcile";

const PATH = "5e0c/base/20261121T023000Z-4b0c1a5e";
const JOB = "shop-restore-4b0c1a5e";
const VOLUME = "PersistentVolumeClaim retail/data-shop-0-0";
const FROM_STORE = { backup: SAMPLE_BACKUP_STORES, bootstrap: { restore: { store: "main", path: PATH } } };

let harness: BackupTestHarness;
beforeEach(() => {
  harness = new BackupTestHarness();
});
const mark = () => harness.kube.find(VOLUME)?.metadata.annotations?.["porpoise.dev/restored"];

test("restores a backup by store and path with a Job, and then creates the first instance", async () => {
  await harness.createCluster(FROM_STORE);
  expect(harness.listStatefulSetNames()).toEqual([]);
  expect(harness.cluster().status?.phase).toBe("Restoring");
  expect(harness.condition("Reconciling")).toMatchObject({ status: "True", reason: "Restoring" });
  expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({
    path: PATH,
    data: "/data",
    store: { bucket: "shop-mysql" },
  });
  expectToMatchGoldenFile(
    [...harness.getNormalisedJobs(), omitServerFields(harness.kube.find(VOLUME)!)].map(withMetadataLast),
    join(__dirname, "testdata/restore.yaml"),
  );
  harness.startJobs();
  harness.reportJobProgress(JOB, {
    phase: "fetching",
    bytes: 2 ** 30,
    totalBytes: 4 * 2 ** 30,
    bytesPerSecond: 2 ** 24,
  });
  await harness.reconcile();
  expect(harness.condition("Reconciling").message).toBe(
    `Restoring s3://shop-mysql/prod/${PATH}: fetching, 1Gi of 4Gi, 25%, about 4m left.`,
  );
  expect(harness.listStatefulSetNames()).toEqual([]);
  harness.finishJob(JOB, SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  expect(mark()).toBe(PATH);
  expect(harness.jobs()).toEqual([]);
  expect(harness.listStatefulSetNames()).toEqual(["shop-0"]);
});

test("replaces a killed Job at once, on the same volume", async () => {
  await harness.createCluster(FROM_STORE);
  const [{ uid: job }, volume] = [harness.jobs()[0].metadata, harness.kube.find(VOLUME)];
  harness.startJobs();
  harness.finishJob(JOB, undefined, 137);
  await harness.reconcile();
  expect(harness.condition("Reconciling").message).toContain("The Job was interrupted");
  await harness.reconcile();
  expect(harness.jobs().map(({ metadata }) => metadata.uid === job)).toEqual([false]);
  expect(harness.kube.find(VOLUME).metadata.uid).toBe(volume.metadata.uid);
});

test("does not replace the Job at once when it has been killed for the sixth time", async () => {
  await harness.createCluster(FROM_STORE);
  for (let kills = 1; kills <= 6; kills += 1) {
    harness.startJobs();
    harness.finishJob(JOB, undefined, 137);
    await harness.reconcile();
    expect(harness.condition("Stalled").status).toBe(kills < 6 ? "False" : "True");
    harness.kube.collectGarbage();
    await harness.reconcile();
  }
});

test("passes a point-in-time target to the Job and reports the result in an event and the status", async () => {
  const to = { time: "2026-11-21T09:41:00Z" };
  const skipGtids = "3e11fa47-71ca-11e1-9e33-c80aa9429562:23";
  await harness.createCluster({
    backup: SAMPLE_BACKUP_STORES,
    bootstrap: { restore: { store: "main", path: "5e0c", to, skipGtids } },
  });
  expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({ path: "5e0c", to, skipGtids });
  harness.startJobs();
  harness.reportJobProgress(JOB, {
    phase: "replaying",
    bytes: 2 ** 30,
    totalBytes: 4 * 2 ** 30,
    bytesPerSecond: 2 ** 24,
  });
  await harness.reconcile();
  expect(harness.condition("Reconciling").message).toBe(
    "Restoring s3://shop-mysql/prod/5e0c: replaying, 1Gi of 4Gi, 25%, about 4m left.",
  );
  const restoredTo = "2026-11-21T09:40:59.123456Z";
  harness.finishJob(JOB, { ...SUCCESSFUL_BACKUP_RESULT, path: PATH, restoredTo });
  await harness.reconcile();
  const { gtids = "" } = SUCCESSFUL_BACKUP_RESULT;
  const expectedEvent = `Restored s3://shop-mysql/prod/${PATH} and replayed transactions up to ${restoredTo}. Executed GTID set: ${gtids}.`;
  expect(harness.events("Succeeded")).toEqual([expectedEvent]);
  await harness.reconcile();
  const restored = { path: PATH, time: restoredTo, to: restoredTo, gtid: gtids };
  expect(harness.cluster().status?.restored).toEqual(restored);
  // The status keeps the result even if the volume is deleted.
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  await harness.reconcile();
  harness.kube.objects.delete(VOLUME);
  await harness.reconcile();
  expect(harness.cluster().status?.restored).toEqual(restored);
});

test("gives the application Secret the restored database and its owner before the first instance exists", async () => {
  await harness.createCluster(FROM_STORE);
  harness.startJobs();
  harness.finishJob(JOB, {
    ...SUCCESSFUL_BACKUP_RESULT,
    application: { username: "web", database: "store" },
  });
  await harness.reconcile();
  const read = (key: string) => decodeSecretValue(harness.kube.find("Secret retail/shop-app"), key);
  expect([read("username"), read("database")]).toEqual(["web", "store"]);
  await harness.reconcile();
  expect(read("uri")).toMatch(/^mysql:\/\/web:[^@]+@.*\/store$/);
});

test("does not take a volume that is being deleted for the restored one", async () => {
  const annotations = { "porpoise.dev/restored": PATH };
  const metadata = {
    name: "data-shop-0-0",
    namespace: "retail",
    annotations,
    deletionTimestamp: "2026-11-21T00:00:00Z",
  };
  harness.kube.put({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata });
  await harness.createCluster(FROM_STORE);
  expect(harness.condition("Reconciling").message).toBe("Waiting for volume data-shop-0-0 to be deleted.");
  expect(harness.listStatefulSetNames()).toEqual([]);
});

test("replaces an unfilled volume that an earlier cluster created from a snapshot", async () => {
  const metadata = {
    name: "data-shop-0-0",
    namespace: "retail",
    annotations: { "porpoise.dev/restored": "begun" },
  };
  const claim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata,
    spec: { dataSource: { name: "old" } },
  };
  harness.kube.put(claim);
  await harness.createCluster(FROM_STORE);
  await harness.reconcile();
  expect(harness.kube.find(VOLUME)).not.toHaveProperty("spec.dataSource");
  expect(harness.jobs()).toHaveLength(1);
});

test("never restores again once the cluster has had a primary, even if the volume is deleted", async () => {
  await harness.createReadyCluster(FROM_STORE).catch(() => undefined);
  harness.startJobs();
  harness.finishJob(JOB, SUCCESSFUL_BACKUP_RESULT);
  await harness.reconcile();
  harness.syncStatefulSets();
  harness.simulateHealthyMembers();
  await harness.reconcile();
  harness.kube.objects.delete(VOLUME);
  await harness.reconcile();
  expect(harness.jobs()).toEqual([]);
  expect(harness.condition("StorageHealthy").reason).toBe("Deleted");
});

test("resumes a bootstrap restore after a controller restart", async () => {
  await harness.createCluster(FROM_STORE);
  harness.startJobs();
  harness.restartController();
  await harness.reconcile();
  expect([harness.jobs().length, harness.listStatefulSetNames()]).toEqual([1, []]);
  // The Job is lost with its node. No instance may start on the partly filled volume.
  harness.kube.objects.delete(`Job retail/${JOB}`);
  await harness.reconcile();
  expect([harness.jobs().length, harness.listStatefulSetNames(), mark()]).toEqual([1, [], "begun"]);
});

describe("a failed bootstrap restore", () => {
  beforeEach(async () => {
    await harness.createCluster(FROM_STORE);
    harness.startJobs();
    harness.finishJob(JOB, { error: "No backup at this path." }, 1);
    await harness.reconcile();
  });

  test("is reported in the Stalled condition and is not retried immediately", async () => {
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "RestoreFailed" });
    expect(harness.condition("Stalled").message).toMatch(
      /^The restore failed: No backup at this path\. Retrying after an hour/,
    );
    expect(harness.cluster().status?.phase).toBe("Failed");
    await harness.reconcile();
    expect([harness.jobs().length, harness.listStatefulSetNames()]).toEqual([1, []]);
  });

  test("is retried when the spec changes", async () => {
    harness.applySpec({ ...FROM_STORE, backup: { stores: [{ name: "main", gcs: { bucket: "right" } }] } });
    await harness.reconcileTimes(2);
    expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({
      store: { kind: "gcs", bucket: "right" },
    });
    expect(harness.condition("Stalled").message).toMatch(/^A retry is in progress .*No backup at this path/);
  });
});

describe("bootstrapping from a MySQLBackup", () => {
  const spec = { bootstrap: { restore: { backup: "nightly" } } };
  const STATUS = { phase: "Succeeded", path: PATH, store: SAMPLE_BACKUP_STORES.stores?.[0] };
  const backup = (status: object, clusterNamespace?: string) => {
    harness.createBackup("nightly", { ...(clusterNamespace !== undefined && { clusterNamespace }) });
    harness.kube.putStatus(harness.backup("nightly")!, status);
  };

  test("uses the store and path in the backup's status", async () => {
    backup(STATUS);
    await harness.createCluster(spec);
    expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({
      path: PATH,
      store: { bucket: "shop-mysql" },
    });
    expect(harness.events("BackupPassedOver")).toEqual([]);
  });

  test("reports the backup's name and time", async () => {
    backup(STATUS);
    await harness.createCluster(spec);
    harness.startJobs();
    harness.finishJob(JOB, { ...SUCCESSFUL_BACKUP_RESULT, path: PATH });
    await harness.reconcile();
    expect(harness.events("Succeeded").join()).toContain(
      `Restored nightly from s3://shop-mysql/prod/${PATH}.`,
    );
    await harness.reconcile();
    const { gtids: gtid } = SUCCESSFUL_BACKUP_RESULT;
    expect(harness.cluster().status?.restored).toEqual({
      backup: "nightly",
      path: PATH,
      time: "2026-11-21T12:05:00Z",
      gtid,
    });
  });

  test("passes holdEvents to the Job, and reports its warnings in the status and as events", async () => {
    backup(STATUS);
    await harness.createCluster({ bootstrap: { restore: { backup: "nightly", holdEvents: false } } });
    expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({ holdEvents: false });
    harness.startJobs();
    harness.finishJob(JOB, { ...SUCCESSFUL_BACKUP_RESULT, warnings: ["Events are held."] });
    await harness.reconcileTimes(2);
    expect(harness.events("RestoreWarning")).toEqual([expect.stringContaining("Events are held.")]);
    expect(harness.cluster().status?.restored?.warnings).toEqual(["Events are held."]);
  });

  test("stalls on a difference until the printed patch accepts it", async () => {
    backup(STATUS);
    await harness.createCluster({ bootstrap: { restore: { backup: "nightly" } } });
    harness.startJobs();
    harness.finishJob(JOB, { error: "the data differs.", differences: ["missingCommits"] }, 1);
    await harness.reconcile();
    const { reason, message = "" } = harness.condition("Stalled");
    expect([reason, harness.kube.all("StatefulSet")]).toEqual(["DataDiffers", []]);
    const [, patch = ""] = /kubectl patch mysql shop -n retail --type=merge -p '(.+)'/.exec(message) ?? [];
    await harness.reconcileSpec({
      ...harness.cluster().spec,
      ...(JSON.parse(patch) as { spec: object }).spec,
    });
    await harness.reconcile();
    expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({ acceptDifferences: ["missingCommits"] });
  });

  test("does not say that the backup's accounts can log in to a replica cluster", async () => {
    backup(STATUS);
    const replicaOf = {
      clusterId: "eeeeeeee-0000-4000-8000-000000000001",
      endpoints: [{ host: "db.example.com" }],
      secretName: "east",
    };
    harness.kube.putAt("Secret retail/east", { data: { username: btoa("link"), password: btoa("secret") } });
    await harness.createCluster({ replicaOf, bootstrap: { restore: { backup: "nightly" } } });
    harness.startJobs();
    harness.finishJob(JOB, { ...SUCCESSFUL_BACKUP_RESULT, path: PATH, accounts: ["report@%"] });
    await harness.reconcile();
    expect(harness.events("Succeeded").join()).toContain("Restored nightly");
    expect(harness.events("Succeeded").join()).not.toContain("report@%");
  });

  test("lists unmanaged accounts that keep their old passwords in the status and the event", async () => {
    backup(STATUS);
    const spec = { cluster: "shop", name: "api" };
    const metadata = { name: "shop-api", namespace: "retail", labels: { "porpoise.dev/cluster": "shop" } };
    harness.kube.put({ apiVersion: "porpoise.dev/v1", kind: "MySQLUser", metadata, spec });
    await harness.createCluster({ bootstrap: { restore: { backup: "nightly" } } });
    harness.startJobs();
    const accounts = ["api@%", "app@%", "late@10.%", "report@%"];
    harness.finishJob(JOB, { ...SUCCESSFUL_BACKUP_RESULT, path: PATH, accounts });
    await harness.reconcile();
    expect(harness.events("Succeeded").join()).toContain(
      "Accounts that no MySQLUser manages can still log in with their passwords from the backup: late@10.%, report@%.",
    );
    await harness.reconcile();
    expect(harness.cluster().status?.restored?.accounts).toEqual(["late@10.%", "report@%"]);
  });

  test("warns when a cluster of the same name has a newer backup", async () => {
    backup({ ...STATUS, endTime: "2026-11-21T02:35:00Z" });
    harness.createBackup("newest");
    const status = { phase: "Succeeded", path: "77aa/base/x", endTime: "2026-11-30T02:35:00Z" };
    harness.kube.putStatus(harness.backup("newest")!, status);
    await harness.createCluster(spec);
    expect(harness.events("BackupPassedOver")).toEqual([
      "shop is being restored from backup nightly from 2026-11-21T02:35:00Z, but a newer backup exists: newest from 2026-11-30T02:35:00Z. To use it, delete shop and its volumes, then recreate the cluster with that backup in spec.bootstrap.restore.",
    ]);
  });

  test("does not repeat a restore that an earlier cluster of the same name has outgrown", async () => {
    backup({ ...STATUS, endTime: "2026-11-21T02:35:00Z" });
    harness.createBackup("newest");
    const status = { phase: "Succeeded", path: "77aa/base/x", endTime: "2026-11-30T02:35:00Z" };
    harness.kube.putStatus(harness.backup("newest")!, {
      ...status,
      bootstrapRestore: '{"backup":"nightly"}',
    });
    await harness.createCluster(spec);
    expect(harness.condition("Stalled").message).toContain("has newer data in backup newest");
    expect(harness.jobs()).toEqual([]);
  });

  describe("to latest", () => {
    const latest = { bootstrap: { restore: { backup: "nightly", to: { latest: true } } } };
    const putSource = (clusterId: string) =>
      harness.kube.put({
        apiVersion: "porpoise.dev/v1",
        kind: "MySQLCluster",
        metadata: { name: "prod", namespace: "retail" },
        spec: {},
        status: { clusterId },
      });
    const backUp = (cluster: string) => {
      harness.createBackup("nightly", { cluster });
      harness.kube.putStatus(harness.backup("nightly")!, STATUS);
    };

    test("stalls if the source has abandoned the backup's history, until that is accepted", async () => {
      putSource("77aa");
      backUp("prod");
      await harness.createCluster(latest);
      expect(harness.condition("Stalled").message).toContain("acceptDifferences: [missingCommits]");
      expect(harness.jobs()).toEqual([]);
      await harness.reconcileSpec({ ...latest, acceptDifferences: ["missingCommits"] });
      expect(harness.jobs()).toHaveLength(1);
    });

    test("finishes if the source abandons that history while the Job runs", async () => {
      putSource("5e0c");
      backUp("prod");
      await harness.createCluster(latest);
      harness.startJobs();
      putSource("77aa");
      harness.finishJob(JOB, SUCCESSFUL_BACKUP_RESULT);
      await harness.reconcile();
      expect(mark()).toBe(PATH);
    });

    test("restores the history of a deleted cluster with the same name", async () => {
      await harness.createCluster(latest);
      backUp("shop");
      await harness.reconcile();
      expect(harness.jobs()).toHaveLength(1);
    });
  });

  test("waits until the backup exists and has succeeded", async () => {
    await harness.createCluster(spec);
    expect(harness.condition("Reconciling").message).toBe(
      "Waiting for MySQLBackup nightly, which does not exist.",
    );
    backup({ phase: "Running" });
    await harness.reconcile();
    expect(harness.condition("Reconciling").message).toBe("Waiting for MySQLBackup nightly to succeed.");
    expect([harness.jobs(), harness.listStatefulSetNames()]).toEqual([[], []]);
  });

  test.each([
    ["that has failed", { phase: "Failed" }, undefined, /failed and cannot be restored/],
    [
      "of a cluster in another namespace",
      STATUS,
      "platform",
      /belongs to a cluster in namespace platform\. Specify its store and path instead\./,
    ],
  ])("rejects a backup %s", async (_, status, namespace, expectedMessage) => {
    backup(status, namespace);
    await harness.createCluster(spec);
    expect(harness.condition("Stalled").message).toMatch(expectedMessage);
    expect(harness.jobs()).toEqual([]);
  });
});

test("creates no instance when spec.bootstrap.restore is removed during the restore", async () => {
  await harness.createCluster(FROM_STORE);
  harness.startJobs();
  await harness.reconcileSpec({ backup: SAMPLE_BACKUP_STORES });
  expect(harness.listStatefulSetNames()).toEqual([]);
  expect(harness.condition("Stalled").message).toMatch(
    /^Volume data-shop-0-0 contains an incomplete restore, .* Add the field again/,
  );
});

test("does not restore over an existing volume", async () => {
  harness.kube.putAt("PersistentVolumeClaim retail/data-shop-0-0");
  await harness.createCluster(FROM_STORE);
  expect(harness.condition("Stalled").message).toMatch(/hold other data: data-shop-0-0\./);
  expect([harness.jobs(), harness.listStatefulSetNames()]).toEqual([[], []]);
});

function withMetadataLast(object: object): object {
  const { metadata, ...rest } = object as { metadata: object };
  return { ...rest, metadata };
}

test("a clone's Job gets the cluster's options that affect data, and the accepted differences", async () => {
  harness.kube.put(buildSampleCluster({}, { name: "donor", uid: "d0d0" }));
  await reconcileCluster(harness.dependencies, "retail/donor");
  harness.kube.putStatus(harness.kube.find("MySQLCluster retail/donor")!, { primary: "donor-0" });
  const options = { default_time_zone: "+09:00" };
  const acceptDifferences = ["options"] as const;
  await harness.createCluster({
    bootstrap: { clone: { cluster: "donor" } },
    config: options,
    acceptDifferences,
  });
  expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({ options, acceptDifferences });
});
