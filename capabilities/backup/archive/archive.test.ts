/** Tests the archiver Deployment through complete reconciles, with Kubernetes and the archiver simulated. */
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { KubeObject } from "../../../lib/kube/objects";
import { expectToMatchGoldenFile } from "../../../test/kit/controller/fakes";
import { ArchiveTestHarness } from "../../../test/kit/controller/archiveHarness";
import { SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";
import { SAMPLE_VOTER_NAMES } from "../../../test/kit/controller/clusterHarness";

let w: ArchiveTestHarness;
beforeEach(() => {
  w = new ArchiveTestHarness();
});

const startArchiver = async (more: MySQLClusterSpec["backup"] = {}): Promise<void> => {
  await w.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, ...more } });
  await w.run();
  w.startPod();
  await w.run();
};
const timestampAfter = (ms: number): string => new Date(w.nowMs + ms).toISOString();
const MINUTE = 60_000;

describe("archiver lifecycle", () => {
  test("runs when the cluster has a store, configured with the store, cluster ID and interval", async () => {
    await startArchiver();
    const { clusterId } = w.cluster().status ?? {};
    expect(w.getArchiverConfig()).toMatchObject({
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
    const id = w.cluster().status?.clusterId ?? "none";
    const own = [...w.kube.objects.entries()].filter(
      ([key]) => /shop-archive/.test(key) && !/^(Pod|Event)/.test(key),
    );
    const text = JSON.stringify(own.map(([, object]) => object))
      .replaceAll(id, "5e0c0000-0000-4000-8000-000000000001")
      .replace(/"(resourceVersion|porpoise.dev\/applied)":"\w+",?|,"resourceVersion":"\d+"/g, "");
    expectToMatchGoldenFile(JSON.parse(text) as object[], join(__dirname, "testdata", "archive.yaml"));
  });

  test.each<[string, MySQLClusterSpec]>([
    ["without a store", {}],
    ["when archiving is disabled", { backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } }],
  ])("creates no archiver and no archive status %s", async (_, spec) => {
    await w.createReadyCluster(spec);
    await w.run();
    expect(w.deployment()).toBeUndefined();
    expect(w.cluster().status?.backup).toBeUndefined();
  });

  test("deletes the archiver when archiving is disabled or the last pod of a stopped cluster is gone", async () => {
    await startArchiver();
    w.applySpec({ backup: { ...SAMPLE_BACKUP_STORES, archive: { enabled: false } } });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.deployment()).toBeUndefined();
    w.applySpec({ backup: SAMPLE_BACKUP_STORES });
    w.simulateHealthyMembers(SAMPLE_VOTER_NAMES);
    await w.run();
    expect(w.deployment()).toBeDefined();
    w.applySpec({ backup: SAMPLE_BACKUP_STORES, stopped: true });
    await w.run();
    expect(w.deployment()).toBeDefined();
    for (const name of SAMPLE_VOTER_NAMES) w.kube.objects.delete(`Pod retail/${name}-0`);
    w.agents.members.clear();
    await w.run();
    expect(w.deployment()).toBeUndefined();
  });

  test("creates no archiver while its store is missing", async () => {
    await w.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, archive: { store: "away" } } });
    w.nowMs += 6 * MINUTE;
    await w.run();
    expect(w.deployment()).toBeUndefined();
  });
});

describe("archiver permissions", () => {
  const role = () => w.kube.all("Role").find(({ metadata }) => metadata.name.startsWith("shop-archive-"));

  test("allows the archiver to patch only its current pod", async () => {
    await startArchiver();
    expect(role()).toMatchObject({ rules: [{ resourceNames: ["shop-archive-1"], verbs: ["patch"] }] });
    w.startPod();
    await w.run();
    expect(role()).toMatchObject({ rules: [{ resourceNames: ["shop-archive-2"] }] });
  });

  test("creates no Role before the pod exists, because empty resourceNames would match every pod", async () => {
    await w.createReadyCluster({ backup: SAMPLE_BACKUP_STORES });
    await w.run();
    expect(w.deployment()).toBeDefined();
    expect(role()).toBeUndefined();
  });
});

describe("archiver placement and store access", () => {
  const claim = (...accessModes: readonly string[]) =>
    w.kube.put({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      spec: { accessModes },
      metadata: { name: "backups", namespace: "retail" },
    });
  const disk = { archive: { store: "disk" } };
  const labels = () => w.deployment()?.spec?.template.metadata?.labels;

  test("runs on the same node as other pods that mount a ReadWriteOnce store", async () => {
    claim("ReadWriteOnce");
    await startArchiver(disk);
    expect(labels()).toMatchObject({ "porpoise.dev/claim": "backups" });
    w.createBackup("nightly", { store: "disk" });
    await w.run();
    const [job] = w.jobs();
    expect(job?.spec?.template.metadata?.labels).toMatchObject({ "porpoise.dev/claim": "backups" });
    const own = w.deployment()?.spec?.template.spec?.affinity;
    expect(own?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution).toHaveLength(1);
    expect(job?.spec?.template.spec?.affinity).toEqual(own);
  });

  test("scales to zero while a Job needs the store's volume on another node", async () => {
    await startArchiver(disk);
    const pod = (status: object) =>
      w.kube.put({
        apiVersion: "v1",
        kind: "Pod",
        metadata: {
          name: "restore-x",
          namespace: "retail",
          labels: { "porpoise.dev/cluster": "shop", "porpoise.dev/claim": "backups" },
        },
        status,
      } as KubeObject);
    const replicas = async () => {
      await w.run();
      return w.deployment()?.spec?.replicas;
    };
    const conditions = [{ type: "PodScheduled", status: "False", lastTransitionTime: timestampAfter(0) }];
    pod({ phase: "Pending", conditions });
    expect(await replicas()).toBe(0);
    pod({ phase: "Running" });
    expect(await replicas()).toBe(1);
    pod({ phase: "Pending", conditions });
    w.nowMs += 6 * MINUTE;
    expect(await replicas()).toBe(1); // By now something else must be blocking the Job.
  });

  test("runs on any node with a ReadWriteMany store, and reads the access modes only once", async () => {
    claim("ReadWriteMany");
    await startArchiver(disk);
    expect(labels()).not.toHaveProperty("porpoise.dev/claim");
    claim("ReadWriteOnce");
    await w.run();
    expect(labels()).not.toHaveProperty("porpoise.dev/claim");
  });

  test("does not mount a ReadWriteOncePod store, which would block all backups", async () => {
    claim("ReadWriteOncePod");
    await w.createReadyCluster({ backup: { ...SAMPLE_BACKUP_STORES, ...disk } });
    w.nowMs += 6 * MINUTE;
    await w.run();
    expect(w.deployment()).toBeUndefined();
  });

  test("refreshes its copy of the credentials of a MySQLBackupStore in another namespace", async () => {
    const home = { namespace: "platform" };
    const keys = (data: Record<string, string>) =>
      w.kube.put({
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: "keys", ...home },
        data,
      } as KubeObject);
    const spec = { secretName: "keys", s3: { bucket: "all" }, allowedNamespaces: ["retail"] };
    const metadata = { name: "shared", ...home };
    w.kube.put({ apiVersion: "porpoise.dev/v1", kind: "MySQLBackupStore", metadata, spec } as KubeObject);
    keys({ username: "1" });
    await startArchiver({ stores: [{ name: "main", ref: { name: "shared", ...home } }] });
    const copy = () => w.kube.find("Secret retail/shop-archive-4b0c1a5e-store");
    expect(copy()).toMatchObject({ data: { username: "1" } });
    keys({ username: "2" });
    w.reportArchiveState({ problem: "access denied" });
    await w.run();
    expect(copy()).toMatchObject({
      data: { username: "2" },
      metadata: { ownerReferences: [{ kind: "Deployment" }] },
    });
  });
});
