/** Namespaces and objects that are deleted and brought back (docs/velero.md, docs/gitops.md). */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { kubectl } from "../../../sandbox/kube";
import { deleteCluster } from "../../kit/cluster/create";
import { readCluster, type ClusterRef } from "../../kit/cluster/read";
import { canLogIn, declareAccount, waitForPassword } from "../accounts";
import {
  archiveAllCommits,
  buildResource,
  getStoreDirectory,
  listBackups,
  provideStore,
  takeBackup,
  WITH_ARCHIVE,
  WITHOUT_ARCHIVE,
  runWaitingKubectl,
} from "../backups";
import type { DrillContext } from "../context";
import type { Drill } from "../drill";
import { buildAdoptionCommand, COPIED_RESOURCES, copyObjects } from "../velero";

/** Applies an operation as Flux does. */
function applyFromGit(namespace: string, type: string): Promise<string> {
  const input = JSON.stringify(buildResource("MySQLOperation", { name: type, namespace }, { type }));
  return kubectl(["apply", "--server-side", "--field-manager=kustomize-controller", "-f", "-"], { input });
}

async function waitForResult(namespace: string, name: string): Promise<string> {
  const operation = `mysqloperation/${name}`;
  await runWaitingKubectl(namespace, "wait", operation, "--for=jsonpath={.status.completionTime}");
  return kubectl(["-n", namespace, "get", operation, "-o", "jsonpath={.status.phase}: {.status.result}"]);
}

/** Deletes the namespace, and returns the cluster's place in a new one that has the same store. */
async function replaceNamespace(drill: DrillContext): Promise<ClusterRef> {
  await drill.kubectl("delete", "namespace", drill.namespace, "--wait=false");
  drill.lostNamespace = drill.namespace;
  const ref = { ...drill.cluster, namespace: await drill.createNamespace("new") };
  await provideStore(drill, ref.namespace);
  drill.survivingClusters = [ref];
  return ref;
}

async function restoreNamespaceFromStore(drill: DrillContext): Promise<void> {
  const oldPassword = await waitForPassword(drill.namespace);
  const [clusterId] = (await takeBackup(drill, "nightly")).path?.split("/") ?? [];
  await archiveAllCommits(drill);
  const ref = await replaceNamespace(drill);
  await applyFromGit(ref.namespace, "stop");
  await declareAccount(drill, ref.namespace);
  const restore = { store: "main", path: clusterId, to: { latest: true } };
  await drill.applyCluster({ ...WITH_ARCHIVE, bootstrap: { restore } }, ref);
  await drill.waitUntilHealthy(ref);
  expect(await canLogIn(ref, await waitForPassword(ref.namespace))).toBe(true);
  expect(await canLogIn(ref, oldPassword)).toBe(false);
  expect(await waitForResult(ref.namespace, "stop")).toMatch(/^Failed: .*was not run/);
  await drill.waitUntilMonitored(ref);
}

async function restoreObjectsWithDataFromStore(drill: DrillContext): Promise<void> {
  const password = await waitForPassword(drill.namespace);
  await drill.verifyRows();
  const { path = "" } = await takeBackup(drill, "nightly");
  const restoreObjects = await copyObjects(drill.namespace);
  const ref = await replaceNamespace(drill);
  const { namespace } = ref;
  await restoreObjects("beforeCluster", namespace);
  await drill.applyCluster({ ...WITHOUT_ARCHIVE, bootstrap: { restore: { store: "main", path } } }, ref);
  await restoreObjects("afterCluster", namespace);
  await drill.shell(buildAdoptionCommand(path.split("/")[0] ?? ""), namespace);
  await drill.waitUntilHealthy(ref);
  expect(await waitForPassword(namespace)).toBe(password);
  expect(await canLogIn(ref, password)).toBe(true);
  await drill.startWriter(ref);

  await drill.waitUntil(
    "the backup to be adopted",
    async () => (await listBackups(namespace))[0]?.status?.path === path,
  );
  const manifest = join(getStoreDirectory(drill), path, "manifest.json");
  expect(existsSync(manifest)).toBe(true);
  const patch = '--patch={"spec":{"deletionPolicy":"delete"}}';
  await kubectl(["-n", namespace, "patch", "mysqlbackup/nightly", "--type=merge", patch]);
  await runWaitingKubectl(namespace, "delete", "mysqlbackup/nightly");
  expect(existsSync(manifest)).toBe(false);
  await drill.waitUntilMonitored(ref);
}

/** The retained claims stand in for volumes that the tool has restored. */
async function restoreObjectsOnVolumes(drill: DrillContext): Promise<void> {
  const { namespace, cluster } = drill;
  const password = await waitForPassword(namespace);
  await applyFromGit(namespace, "stop");
  expect(await waitForResult(namespace, "stop")).toMatch(/^Succeeded/);
  const restoreObjects = await copyObjects(namespace);
  await deleteCluster(cluster);
  await runWaitingKubectl(drill.namespace, "delete", COPIED_RESOURCES, "--all");
  await restoreObjects("beforeCluster", namespace);
  await restoreObjects("cluster", namespace);
  await applyFromGit(namespace, "start");
  await restoreObjects("afterCluster", namespace);
  expect(await waitForResult(namespace, "start")).toMatch(/^Succeeded/);
  expect(await waitForResult(namespace, "stop")).toMatch(/^Succeeded: .*not run again/);
  await drill.waitUntilHealthy();
  const { uid = "", annotations } = (await readCluster(cluster))?.metadata ?? {};
  expect(annotations?.["porpoise.dev/backup-writer"]).toBe(`${uid}/copy-${uid.slice(-8)}`);
  expect(await waitForPassword(namespace)).toBe(password);
  expect(await canLogIn(cluster, password)).toBe(true);
  await drill.waitUntilMonitored();
}

async function pruneAndReapplyOperations(drill: DrillContext): Promise<void> {
  await drill.kubectl("delete", "mysqloperations", "--all");
  for (const type of ["start", "stop"]) {
    await applyFromGit(drill.namespace, type);
    expect(await waitForResult(drill.namespace, type)).toMatch(/^Succeeded: .*not run again/);
  }
  expect((await readCluster(drill.cluster))?.spec?.stopped).not.toBe(true);
}

const provideStoreAndAccount = (drill: DrillContext) =>
  Promise.all([provideStore(drill), declareAccount(drill)]);

export const RETURNING_OBJECT_DRILLS: readonly Drill[] = [
  {
    name: "restored-namespace",
    instances: [1, 3],
    prepare: provideStoreAndAccount,
    spec: () => WITH_ARCHIVE,
    stages: [{ act: restoreNamespaceFromStore, expectedAlerts: [] }],
  },
  {
    name: "velero-from-store",
    instances: [1, 3],
    prepare: provideStoreAndAccount,
    spec: () => WITHOUT_ARCHIVE,
    stages: [{ act: restoreObjectsWithDataFromStore, expectedAlerts: [] }],
  },
  {
    name: "velero-from-volumes",
    instances: [1, 3],
    prepare: declareAccount,
    spec: () => ({}),
    stages: [
      { act: restoreObjectsOnVolumes, expectedAlerts: [] },
      { act: pruneAndReapplyOperations, expectedAlerts: [] },
    ],
  },
];
