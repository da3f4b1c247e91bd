/**
 * Restores the volume of an instance that is being rebuilt from a backup. The old volume has been deleted,
 * and the StatefulSet is scaled to zero and annotated with the backup's name. A Job restores the new volume.
 * The pod then starts and joins as a new member. If the restore fails, the instance clones another one
 * instead, so it always comes back. Progress depends only on observed state, not on the operation that
 * requested the rebuild.
 */
import type { V1Affinity } from "@kubernetes/client-node";
import type { RestoreJobConfig } from "../../api/wire/backups";
import { ANNOTATION } from "../../api/kinds/labels";
import { POD_PATHS } from "../../api/wire/paths";
import { formatStoreUrl } from "../../api/kinds/storeLocation";
import { resolveClusterForMember } from "../core/cluster/cluster";
import type { ObservedInstance } from "../core/cluster/instance";
import {
  reconcileVolumeFill,
  getVolumeFillJobRef,
  getVolumeFillState,
  type VolumeFillSource,
  type VolumeFillTarget,
} from "../backup/jobs/fillVolume";
import { locateBackupEncryptionKey, mountBackupEncryptionKey } from "../backup/jobs/jobs";
import { removeJob } from "../backup/jobs/launch";
import { buildStoreConfig } from "../backup/jobs/stores";
import { VOLUME_FILL_PERMISSION, BACKUP_JOB_PERMISSIONS } from "../backup/jobs/permissions";
import { resolveRestoreSource } from "../backup/jobs/restoreSource";
import { recordKubeEvents } from "../../lib/kube/events";
import type { KubeObject, StatefulSet } from "../../lib/kube/objects";
import type { Reconciler } from "../core/reconciler/reconciler";
import type { ReconcileContext } from "../core/reconciler/context";
import type { ObservedClusterState } from "../core/reconciler/observed";
import { getDataClaimRef, getStatefulSetRef } from "../core/cluster/objects";

/** Only progress is polled. The Job's completion triggers a reconciliation immediately. */
const PROGRESS_INTERVAL_MS = 10_000;

/** Cloning another instance is preferable to waiting longer for a node or an image. */
const JOB_START_TIMEOUT_MS = 900_000;

/** Runs after the instances reconciler and before the operations that wait for the restore. */
export const volumeRefillReconciler: Reconciler = {
  name: "filling",
  permissions: [...BACKUP_JOB_PERMISSIONS, VOLUME_FILL_PERMISSION],
  runsOnlyWhen: "running",
  reconcile: reconcileVolumeRefills,
  requeueAfterMs: (_, observed) =>
    observed.volumePopulation === undefined ? undefined : PROGRESS_INTERVAL_MS,
};

type RefillingInstance = ObservedInstance & { readonly populatingFrom: string };

export async function reconcileVolumeRefills(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const all = (context.observed.instances ?? []).filter(
    (one): one is RefillingInstance => one.isInSpec && one.populatingFrom !== undefined,
  );
  if (all.length === 0) return {};
  const progressByInstance: [string, string][] = [];
  for (const instance of all) progressByInstance.push([instance.name, await refillVolume(context, instance)]);
  return { volumePopulation: Object.fromEntries(progressByInstance) };
}

/** Advances the restore, and returns its progress as a sentence. */
async function refillVolume(context: ReconcileContext, instance: RefillingInstance): Promise<string> {
  const { name, populatingFrom } = instance;
  const claim = await context.kube.get<KubeObject>(getDataClaimRef(context.namespace, name));
  if (claim?.metadata.deletionTimestamp !== undefined) return "The old volume is still being deleted.";
  const volume = getVolumeFillState(claim);
  // A volume that Porpoise did not create is never overwritten.
  if (volume === "filled" || volume === "foreign") return releaseInstance(context, name);
  const source = await resolveRestoreSource(
    context.kube,
    { backup: populatingFrom },
    { cluster: context.cluster, backupNamespace: context.namespace },
  );
  const target = await buildRefillTarget(context, instance);
  if ("waitsFor" in source)
    return fallBackToClone(context, target, `The restore would have to wait for ${source.waitsFor}.`);
  if ("failure" in source) return fallBackToClone(context, target, source.failure);
  const progress = await reconcileVolumeFill(context, target, buildRestoreRequest(context, source));
  if (progress.kind === "inProgress") return progress.message;
  return progress.kind === "filled"
    ? releaseInstance(context, name)
    : fallBackToClone(context, target, progress.cause);
}

function buildRestoreRequest(
  { cluster }: ReconcileContext,
  {
    resolvedStore,
    path,
    snapshot,
  }: Extract<Awaited<ReturnType<typeof resolveRestoreSource>>, { readonly path: string }>,
): VolumeFillSource {
  const config: RestoreJobConfig = {
    store: buildStoreConfig(resolvedStore.location),
    path,
    data: POD_PATHS.data,
    joins: true,
    ...locateBackupEncryptionKey(cluster),
    ...(snapshot && { snapshot: POD_PATHS.data }),
  };
  const activity = `Restoring ${formatStoreUrl(resolvedStore.location, path)}`;
  const snapshotSource = snapshot && { snapshot };
  return {
    command: "restore",
    config,
    resolvedStore,
    secrets: mountBackupEncryptionKey(cluster),
    activity,
    contentsId: path,
    ...snapshotSource,
  };
}

async function buildRefillTarget(
  context: ReconcileContext,
  { name, group, populatingFrom }: RefillingInstance,
): Promise<VolumeFillTarget> {
  const set = await context.kube.get<StatefulSet>(getStatefulSetRef(context.namespace, name));
  // The volume may be bound to the Job's node, so the Job must obey the instance's anti-affinity rules.
  const affinity: V1Affinity | undefined = set?.spec?.template.spec?.affinity;
  return {
    instance: name,
    cluster: resolveClusterForMember(context.cluster, { name, group }),
    jobNamePrefix: `${name}-refill`,
    component: "restore",
    inputsVersion: populatingFrom,
    startTimeoutMs: JOB_START_TIMEOUT_MS,
    ...(affinity && { affinity }),
  };
}

/** Removes the annotation, so that the next reconciliation scales the StatefulSet up again. */
async function releaseInstance(context: ReconcileContext, name: string): Promise<string> {
  const ref = getStatefulSetRef(context.namespace, name);
  await context.kube.patch(ref, { metadata: { annotations: { [ANNOTATION.populateFrom]: null } } });
  context.applier.forget({ ...ref, metadata: { name, namespace: context.namespace } });
  return "The pod is about to start.";
}

/**
 * Deletes the partly restored volume. Kubernetes creates an empty one, and the member clones another
 * instance.
 */
async function fallBackToClone(
  context: ReconcileContext,
  target: VolumeFillTarget,
  reason: string,
): Promise<string> {
  const { kube, log, cluster, now } = context;
  const { instance, inputsVersion } = target;
  await removeJob(kube, getVolumeFillJobRef(context, target));
  const ref = getDataClaimRef(context.namespace, instance);
  const claim = await kube.get<KubeObject>(ref);
  if (claim) await kube.delete(ref, claim.metadata.uid);
  const message = `Failed to restore ${instance} from backup ${inputsVersion}: ${reason} Cloning another instance instead.`;
  await recordKubeEvents({ kube, log }, cluster, [{ reason: "CloneFailed", message }], now);
  return releaseInstance(context, instance);
}
