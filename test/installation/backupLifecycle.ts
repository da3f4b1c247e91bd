/** Exercises all of the controller's backup logic. No Job runs; the test writes the Jobs' results itself. */
import { API_VERSION } from "../../api/kinds/names";
import type { HttpKubeClient } from "../../lib/kube/client";
import type { KubeObject, KubeObjectRef } from "../../lib/kube/objects";
import { waitUntil } from "../kit/waits";

const STORES = [{ name: "main", ref: { name: "main" } }];
const PATH = "5e0c/base/20261121T023000Z-4b0c1a5e";

interface BackupCluster {
  readonly kube: HttpKubeClient;
  readonly namespace: string;
  readonly timeoutMs: number;
}

/** Schedules a backup of `shop` that fails and expires, then bootstraps another cluster from a backup. */
export async function exerciseBackupLifecycle({ kube, namespace, timeoutMs }: BackupCluster): Promise<void> {
  const buildRef = (kind: string, name: string): KubeObjectRef => ({
    apiVersion: API_VERSION,
    kind,
    namespace,
    name,
  });
  const apply = ({ apiVersion, kind, name }: KubeObjectRef, spec: object) =>
    kube.apply({ apiVersion, kind, metadata: { name, namespace }, spec } as KubeObject);
  const jobs = async (like: RegExp): Promise<readonly KubeObject[]> =>
    (await kube.list<KubeObject>({ apiVersion: "batch/v1", kind: "Job", namespace })).filter(({ metadata }) =>
      like.test(metadata.name),
    );
  const until = (description: string, condition: () => Promise<boolean>) =>
    waitUntil(description, condition, timeoutMs);

  await apply(buildRef("MySQLBackupStore", "main"), { gcs: { bucket: "mysql" } });
  await until("the store's health check Job", async () => (await jobs(/^main-/)).length > 0);
  await kube.patch(buildRef("MySQLCluster", "shop"), { spec: { backup: { stores: STORES } } });
  const template = { expires: "1s" };
  await apply(buildRef("MySQLBackupSchedule", "first"), {
    cluster: "shop",
    schedule: "0 0 1 1 *",
    immediate: true,
    template,
  });
  await until("the backup to begin", async () => (await jobs(/^first-.*[0-9a-f]{8}$/)).length > 0);
  const [copy] = await jobs(/^first-.*[0-9a-f]{8}$/);
  // Report a failed pod, so that the controller cleans up after the backup.
  await kube.patchStatus(
    { ...buildRef("Job", copy?.metadata.name ?? ""), apiVersion: "batch/v1" },
    { failed: 1 },
  );
  const backups = () => kube.list<KubeObject>({ apiVersion: API_VERSION, kind: "MySQLBackup", namespace });
  await until("the backup to fail, and to expire", async () => (await backups()).length === 0);

  const archive = { apiVersion: "apps/v1", kind: "Deployment", namespace, name: "shop-archive" };
  await until("the archive to run", async () => {
    const made = await kube.get<KubeObject & { readonly spec: { readonly replicas: number } }>(archive);
    return made?.spec.replicas === 1;
  });
  await kube.patch(buildRef("MySQLCluster", "shop"), { spec: { backup: { archive: { enabled: false } } } });
  await until("the archive to be gone", async () => (await kube.get(archive)) === undefined);

  await apply(buildRef("MySQLCluster", "again"), {
    instances: 1,
    backup: { stores: STORES },
    bootstrap: { restore: { store: "main", path: PATH } },
  });
  await until("the restore to begin", async () => (await jobs(/^again-restore-/)).length > 0);
  const [restore] = await jobs(/^again-restore-/);
  await completeJob({ kube, namespace, timeoutMs }, restore);
  const volume = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name: "data-again-0-0" };
  await until("the volume to be restored", async () => {
    const claim = await kube.get<KubeObject>(volume);
    return claim?.metadata.annotations?.["porpoise.dev/restored"] === PATH;
  });
  await kube.delete(buildRef("MySQLCluster", "again"));
  const named = async (kind: string, apiVersion: string): Promise<readonly string[]> =>
    (await kube.list<KubeObject>({ apiVersion, kind, namespace }))
      .map(({ metadata }) => metadata.name)
      .filter((name) => name.startsWith("again-"));
  await until("the second cluster to be deleted", async () => {
    // This API server has no garbage collector.
    if ((await named("StatefulSet", "apps/v1")).length === 0)
      for (const name of await named("Pod", "v1"))
        await kube.delete({ apiVersion: "v1", kind: "Pod", namespace, name });
    return (await kube.get(buildRef("MySQLCluster", "again"))) === undefined;
  });
}

async function completeJob(
  { kube, namespace }: BackupCluster,
  { metadata: { name, uid } }: KubeObject,
): Promise<void> {
  const pod = { apiVersion: "v1", kind: "Pod", namespace, name: `${name}-x` };
  const labels = { "batch.kubernetes.io/job-name": name, "porpoise.dev/cluster": "again" };
  await kube.apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: pod.name,
      namespace,
      labels: {
        ...labels,
        "app.kubernetes.io/name": "mysql",
        "app.kubernetes.io/instance": "again",
        "app.kubernetes.io/component": "restore",
        "app.kubernetes.io/managed-by": "porpoise",
      },
      ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name, uid: uid ?? "" }],
    },
    spec: { serviceAccountName: name, containers: [{ name: "backup", image: "none" }] },
  } as KubeObject);
  const message = JSON.stringify({ path: PATH, version: "9.7.4", dataBytes: 1, storedBytes: 1 });
  const terminated = { exitCode: 0, message };
  const containerStatuses = [
    { name: "backup", image: "none", imageID: "", ready: false, restartCount: 0, state: { terminated } },
  ];
  await kube.patchStatus(pod, { phase: "Succeeded", containerStatuses });
}
