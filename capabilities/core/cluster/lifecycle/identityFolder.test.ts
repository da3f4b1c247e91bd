/** Tests the backup folder and the copy ID of a cluster that has been copied, re-created or upgraded. */
import { beforeEach, describe, expect, test } from "vitest";
import { getBackupFolder } from "../../../../api/kinds/backupFolder";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { parseCopyLine } from "../../../../api/plan/copiedAccounts";
import type { KubeObject } from "../../../../lib/kube/objects";
import { ClusterTestHarness } from "../../../../test/kit/controller/clusterHarness";
import { buildSampleCluster } from "../../../../test/kit/controller/fakes";
import { buildReplicationLinkSource } from "../../../failover/sites/linkResources";
import { chooseBackupFolder } from "./identityFolder";

const SPEC = { backup: { stores: [{ name: "main", pvc: { claimName: "backups" } }] } };
const CLUSTER = "MySQLCluster retail/shop";
const SECRET = "Secret retail/shop-system";
const COPY_UID = "7d2e0b3c-0000-4000-8000-00009c41d07e";
const THIRD_UID = "7d2e0b3c-0000-4000-8000-000033333333";

let harness: ClusterTestHarness;
let id: string;
let copyFolder: string;

function edit(key: string, change: (object: KubeObject) => object): void {
  const object = harness.kube.find<KubeObject>(key)!;
  harness.kube.put({ ...object, ...change(object) });
}

const setUid = (key: string, uid: string): void =>
  edit(key, ({ metadata }) => ({ metadata: { ...metadata, uid } }));
const annotate = (key: string, annotations: object): void =>
  edit(key, ({ metadata }) => ({
    metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
  }));
const loseStatus = (): void => edit(CLUSTER, () => ({ status: undefined }));
const stripAnnotations = (): void =>
  edit(CLUSTER, ({ metadata }) => ({ metadata: { ...metadata, annotations: {} } }));
const copySecret = (uid = "copied-secret"): void => setUid(SECRET, uid);
const applyManifest = (uid = COPY_UID): void => void harness.kube.put(buildSampleCluster(SPEC, { uid }));

function copyCluster(uid = COPY_UID): void {
  setUid(CLUSTER, uid);
  loseStatus();
}

/** Leaves the objects as a release without the annotation wrote them. */
function downgrade(): void {
  for (const key of [CLUSTER, SECRET])
    edit(key, ({ metadata }) => {
      const { [ANNOTATION.backupWriter]: _writer, ...annotations } = metadata.annotations ?? {};
      return { metadata: { ...metadata, annotations } };
    });
  edit(CLUSTER, () => ({ status: { ...harness.cluster().status, backupFolder: undefined } }));
}

/** Reconciles twice, because the folder must not change once the first status has been written. */
async function readFolder(): Promise<string | undefined> {
  await harness.reconcile();
  const first = harness.cluster().status?.backupFolder;
  await harness.reconcile();
  expect(harness.cluster().status?.backupFolder).toBe(first);
  return first;
}

/** The members lock the accounts once for each such ID. */
function readMountedCopyId(): string | undefined {
  const config = harness.kube.find<KubeObject & { data: Record<string, string> }>(
    "ConfigMap retail/shop-config",
  );
  return parseCopyLine(config?.data["my.cnf"] ?? "");
}

beforeEach(async () => {
  harness = new ClusterTestHarness();
  await harness.createReadyCluster(SPEC);
  setUid(SECRET, "original-secret");
  await harness.reconcile();
  id = harness.cluster().status?.clusterId ?? "";
  copyFolder = `${id}-copy-9c41d07e`;
});

describe("a cluster continues the folder of its ID", () => {
  test.each<[string, (() => void)[]]>([
    ["when nothing has changed", []],
    ["after losing its status", [loseStatus]],
    ["after losing its annotations and its status", [stripAnnotations, loseStatus]],
    ["after its Secret was restored", [copySecret]],
    [
      "after a tool applied another object's annotation",
      [() => annotate(CLUSTER, { [ANNOTATION.backupWriter]: THIRD_UID, [ANNOTATION.copyId]: THIRD_UID })],
    ],
    ["when it is re-created over its retained volumes and Secrets", [applyManifest]],
    ["when only the MySQLCluster is restored, in place", [copyCluster]],
    ["when it is running at the upgrade", [downgrade]],
  ])("%s", async (_, steps) => {
    for (const step of steps) step();
    expect(await readFolder()).toBe(id);
    expect(harness.events("CopyDetected")).toEqual([]);
    expect(readMountedCopyId()).toBeUndefined();
  });
});

describe("a cluster writes to a separate folder", () => {
  test.each<[string, (() => void)[]]>([
    ["when its objects are copied", [copySecret, copyCluster]],
    ["when its objects are copied with their status", [copySecret, () => setUid(CLUSTER, COPY_UID)]],
    ["when its volumes and Secrets are copied and a fresh manifest is applied", [copySecret, applyManifest]],
    ["when the copy was made under an earlier release", [downgrade, copySecret, copyCluster]],
    ["when an earlier release's Secrets meet a fresh manifest", [downgrade, copySecret, applyManifest]],
  ])("%s", async (_, steps) => {
    for (const step of steps) step();
    expect(await readFolder()).toBe(copyFolder);
    expect(harness.events("CopyDetected")).toEqual([
      expect.stringMatching(`apply their MySQLUsers.*${copyFolder}`),
    ]);
    expect(readMountedCopyId()).toBe(COPY_UID);
  });

  test("when a user gives it the ID of existing volumes", async () => {
    const other = "0f0f0f0f-0000-4000-8000-000000000002";
    annotate(CLUSTER, { [ANNOTATION.clusterId]: other });
    expect(await readFolder()).toBe(`${other}-copy-00000001`);
  });
});

describe("a copy", () => {
  beforeEach(async () => {
    copySecret();
    copyCluster();
    await harness.reconcile();
  });

  test.each<[string, (() => void)[]]>([
    ["after losing its annotations and its status", [stripAnnotations, loseStatus]],
    ["when it is re-created over its retained volumes", [() => applyManifest(THIRD_UID)]],
    [
      "after a tool applied a malformed annotation",
      [() => annotate(CLUSTER, { [ANNOTATION.backupWriter]: `${COPY_UID}/../other` })],
    ],
  ])("keeps its folder %s", async (_, steps) => {
    for (const step of steps) step();
    expect([await readFolder(), readMountedCopyId()]).toEqual([copyFolder, COPY_UID]);
  });

  test("gets no copy ID if it was recognised before 0.8.0", async () => {
    for (const key of [CLUSTER, SECRET]) annotate(key, { [ANNOTATION.copyId]: undefined });
    expect([await readFolder(), readMountedCopyId()]).toEqual([copyFolder, undefined]);
  });

  test("does not share its folder with a copy of itself", async () => {
    copySecret("third-secret");
    copyCluster(THIRD_UID);
    expect(await readFolder()).toBe(`${id}-copy-33333333`);
    expect(readMountedCopyId()).toBe(THIRD_UID);
  });

  test("continues the original's folder once a user names it as the writer", async () => {
    annotate(CLUSTER, { [ANNOTATION.backupWriter]: COPY_UID });
    expect(await readFolder()).toBe(id);
    applyManifest(THIRD_UID);
    expect([await readFolder(), readMountedCopyId()]).toEqual([id, COPY_UID]);
  });

  test("passes no suffix to a new cluster that reuses its Secrets", async () => {
    for (const { metadata } of harness.kube.all("PersistentVolumeClaim"))
      harness.kube.objects.delete(`PersistentVolumeClaim retail/${metadata.name}`);
    applyManifest(THIRD_UID);
    const folder = await readFolder();
    expect(folder).toBe(harness.cluster().status?.clusterId);
    expect(folder).not.toContain(id);
    expect(readMountedCopyId()).toBeUndefined();
  });

  test("is followed in its own folder by a replica cluster that refers to it", () => {
    const credentials = { "repl-username": "", "repl-password": "", "ca.crt": "" };
    const site = { name: "retail/shop", clusterId: id, credentials, agentUsernames: [] };
    const store = { location: { pvc: { claimName: "backups" } } };
    const build = (cluster?: MySQLCluster) =>
      buildReplicationLinkSource(
        { cluster: buildSampleCluster(), clusterId: "replica", formerClusterIds: [] },
        { ...site, cluster },
        store,
      ).config;
    expect(build(harness.cluster())).toMatchObject({ archive: { clusterId: copyFolder } });
    expect(build()).toMatchObject({ archive: { clusterId: id } });
  });
});

test.each([
  ["an original", "uid", "next"],
  ["a copy", "uid/copy-9c41d07e", "next-copy-9c41d07e"],
])("%s keeps its role when a recovery changes its ID", (_, writer, folder) => {
  const { metadata } = buildSampleCluster(
    {},
    { uid: "uid", annotations: { [ANNOTATION.backupWriter]: writer } },
  );
  const evidence = { clusterId: "next", formerClusterIds: ["former"], isNew: false };
  expect(chooseBackupFolder({ metadata, status: { clusterId: "former" } }, evidence)).toEqual({ folder });
  expect(getBackupFolder({ metadata }, "next")).toBe(folder);
});
