/** Tests the archiver Deployment through complete reconciles, with Kubernetes and the archiver simulated. */
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { expectToMatchGoldenFile, omitServerFields } from "../../../test/kit/controller/fakes";
import { merge } from "../../../test/kit/controller/mergePatch";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let harness: ArchiveTestHarness;
beforeEach(() => {
  harness = new ArchiveTestHarness();
});

const startArchiver = async (more: MySQLClusterSpec["backup"] = {}): Promise<void> => {
  await harness.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, ...more } });
  await harness.reconcile();
  harness.startPod();
  await harness.reconcile();
};
const timestampAfter = (ms: number): string => new Date(harness.nowMs + ms).toISOString();
const MINUTE = 60_000;

describe("archiver lifecycle", () => {
  test("runs when the cluster has a store, configured with the store, cluster ID and interval", async () => {
    await startArchiver();
    const { clusterId } = harness.cluster().status ?? {};
    expect(harness.getArchiverConfig()).toMatchObject({
      clusterId,
      intervalMs: 30_000,
      keepMs: 7 * 86_400_000,
      store: { kind: "s3", bucket: "shop-mysql", prefix: "prod" },
      source: { host: "shop-primary.retail.svc", port: 3306 },
    });
  });

  test("creates objects that match the golden manifest", async () => {
    await startArchiver({
      archive: { store: "disk", interval: "10s", keep: "30d" },
      encryption: { secretName: "backup-key" },
    });
    const id = harness.cluster().status?.clusterId ?? "none";
    const identity = { metadata: { uid: "uid-archive", creationTimestamp: "2026-11-21T12:00:04.000Z" } };
    const own = [...harness.kube.objects.entries()]
      .filter(([key]) => /shop-archive/.test(key) && !/^(Pod|Event)/.test(key))
      .map(([, object]) => merge(omitServerFields(object), object.kind === "Deployment" ? identity : {}));
    const text = JSON.stringify(own)
      .replaceAll(id, "5e0c0000-0000-4000-8000-000000000001")
      .replaceAll(harness.deployment()!.metadata.uid!, identity.metadata.uid)
      .replace(/"porpoise.dev\/applied":"\w+",?/g, "");
    expectToMatchGoldenFile(JSON.parse(text) as object[], join(__dirname, "testdata", "archive.yaml"));
  });

  test.each<[string, MySQLClusterSpec]>([
    ["without a store", {}],
    ["when archiving is disabled", { backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } }],
  ])("creates no archiver and no archive status %s", async (_, spec) => {
    await harness.createReadyCluster(spec);
    await harness.reconcile();
    expect(harness.deployment()).toBeUndefined();
    expect(harness.cluster().status?.backup).toBeUndefined();
  });

  test("deletes the archiver when archiving is disabled or the last pod of a stopped cluster is gone", async () => {
    await startArchiver();
    harness.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.deployment()).toBeUndefined();
    harness.applySpec({ backup: SAMPLE_BACKUP_STORES });
    harness.simulateHealthyMembers();
    await harness.reconcile();
    expect(harness.deployment()).toBeDefined();
    await harness.reconcileSpec({ backup: SAMPLE_BACKUP_STORES, stopped: true });
    expect(harness.deployment()).toBeDefined();
    for (const name of SAMPLE_VOTER_NAMES) harness.kube.objects.delete(`Pod retail/${name}-0`);
    harness.agents.members.clear();
    await harness.reconcile();
    expect(harness.deployment()).toBeUndefined();
  });

  test("creates no archiver while its store is missing", async () => {
    await harness.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, archive: { store: "away" } } });
    harness.nowMs += 6 * MINUTE;
    await harness.reconcile();
    expect(harness.deployment()).toBeUndefined();
  });
});

describe("archiver permissions", () => {
  const role = () =>
    harness.kube.all("Role").find(({ metadata }) => metadata.name.startsWith("shop-archive-"));

  test("allows the archiver to patch only its current pod", async () => {
    await startArchiver();
    expect(role()).toMatchObject({ rules: [{ resourceNames: ["shop-archive-1"], verbs: ["patch"] }] });
    harness.startPod();
    await harness.reconcile();
    expect(role()).toMatchObject({ rules: [{ resourceNames: ["shop-archive-2"] }] });
  });

  test("creates no Role before the pod exists, because empty resourceNames would match every pod", async () => {
    await harness.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    await harness.reconcile();
    expect(harness.deployment()).toBeDefined();
    expect(role()).toBeUndefined();
  });
});

describe("archiver placement and store access", () => {
  const claim = (...accessModes: readonly string[]) =>
    harness.kube.putAt("PersistentVolumeClaim retail/backups", { spec: { accessModes } });
  const disk = { archive: { store: "disk" } };
  const labels = () => harness.deployment()?.spec?.template.metadata?.labels;

  test("runs on the same node as other pods that mount a ReadWriteOnce store", async () => {
    claim("ReadWriteOnce");
    await startArchiver(disk);
    expect(labels()).toMatchObject({ "porpoise.dev/claim": "backups" });
    harness.createBackup("nightly", { store: "disk" });
    await harness.reconcile();
    const [job] = harness.jobs();
    expect(job?.spec?.template.metadata?.labels).toMatchObject({ "porpoise.dev/claim": "backups" });
    const own = harness.deployment()?.spec?.template.spec?.affinity;
    expect(own?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution).toHaveLength(1);
    expect(job?.spec?.template.spec?.affinity).toEqual(own);
  });

  test("scales to zero while a Job needs the store's volume on another node", async () => {
    await startArchiver(disk);
    const pod = (status: object) =>
      harness.kube.put({
        apiVersion: "v1",
        kind: "Pod",
        metadata: {
          name: "restore-x",
          namespace: "retail",
          labels: { "porpoise.dev/cluster": "shop", "porpoise.dev/claim": "backups" },
        },
        status,
      });
    const replicas = async () => {
      await harness.reconcile();
      return harness.deployment()?.spec?.replicas;
    };
    const conditions = [{ type: "PodScheduled", status: "False", lastTransitionTime: timestampAfter(0) }];
    pod({ phase: "Pending", conditions });
    expect(await replicas()).toBe(0);
    pod({ phase: "Running" });
    expect(await replicas()).toBe(1);
    pod({ phase: "Pending", conditions });
    harness.nowMs += 6 * MINUTE;
    expect(await replicas()).toBe(1); // By now something else must be blocking the Job.
  });

  test("runs on any node with a ReadWriteMany store, and reads the access modes only once", async () => {
    claim("ReadWriteMany");
    await startArchiver(disk);
    expect(labels()).not.toHaveProperty("porpoise.dev/claim");
    claim("ReadWriteOnce");
    await harness.reconcile();
    expect(labels()).not.toHaveProperty("porpoise.dev/claim");
  });

  test("does not mount a ReadWriteOncePod store, which would block all backups", async () => {
    claim("ReadWriteOncePod");
    await harness.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, ...disk } });
    harness.nowMs += 6 * MINUTE;
    await harness.reconcile();
    expect(harness.deployment()).toBeUndefined();
  });

  test("refreshes its copy of the credentials of a MySQLBackupStore in another namespace", async () => {
    const home = { namespace: "platform" };
    const keys = (data: Record<string, string>) =>
      harness.kube.put({ apiVersion: "v1", kind: "Secret", metadata: { name: "keys", ...home }, data });
    const spec = { secretName: "keys", s3: { bucket: "all" }, allowedNamespaces: ["retail"] };
    const metadata = { name: "shared", ...home };
    harness.kube.put({ apiVersion: "porpoise.dev/v1", kind: "MySQLBackupStore", metadata, spec });
    keys({ username: "1" });
    await startArchiver({ stores: [{ name: "main", ref: { name: "shared", ...home } }] });
    const copy = () => harness.kube.find("Secret retail/shop-archive-4b0c1a5e-store");
    expect(copy()).toMatchObject({ data: { username: "1" } });
    keys({ username: "2" });
    harness.reportArchiveState({ problem: "access denied" });
    await harness.reconcile();
    expect(copy()).toMatchObject({
      data: { username: "2" },
      metadata: { ownerReferences: [{ kind: "Deployment" }] },
    });
  });
});
