/**
 * Implements `spec.deletion.protect` and `spec.deletion.finalBackup`. Admission rejects the deletion of a
 * protected cluster, but the webhook may be down. Kubernetes cannot undo a deletion, so the controller keeps
 * its finalizer and reconciles the cluster as usual until protection is turned off. It does the same until a
 * final backup has completed.
 */
import { resolveArchiveSettings } from "../../../../api/kinds/archiveSettings";
import { ANNOTATION, CLEANUP_FINALIZER } from "../../../../api/kinds/labels";
import { hasEverHadPrimary, type DefaultedCluster } from "../cluster";
import { isNamespaceTerminatingError } from "../../../../lib/kube/errors";
import { buildEventObject } from "../../../../lib/kube/events";
import { toObjectRef } from "../../../../lib/kube/objects";
import type { ClusterEvent } from "../../../../api/kinds/events";
import type { KubeClient } from "../../../../lib/kube/port";

/**
 * Added by `kubectl delete --cascade=foreground`. The garbage collector deletes the cluster's dependents
 * while this finalizer is present, and checks for it before each one.
 */
const FOREGROUND_FINALIZER = "foregroundDeletion";

/**
 * Checks whether a protected cluster was deleted. Without Porpoise's finalizer, nothing can block the
 * deletion.
 */
export function isDeletionBlocked({ metadata, spec }: DefaultedCluster): boolean {
  const { deletionTimestamp, finalizers = [] } = metadata;
  return deletionTimestamp !== undefined && spec.deletion.protect && finalizers.includes(CLEANUP_FINALIZER);
}

/** A cluster that never had a primary has no data, and needs no final backup. */
export function isAwaitingFinalBackup(cluster: DefaultedCluster): boolean {
  const { metadata, spec } = cluster;
  const { deletionTimestamp, finalizers = [], annotations = {} } = metadata;
  const isDeletionRequested = deletionTimestamp !== undefined && finalizers.includes(CLEANUP_FINALIZER);
  const isDone = annotations[ANNOTATION.finalBackup] !== undefined;
  return (
    isDeletionRequested &&
    !spec.deletion.protect &&
    spec.deletion.finalBackup &&
    hasEverHadPrimary(cluster) &&
    !isDone
  );
}

/** The cluster was deleted, but is still reconciled as usual. */
export const isDeletionDeferred = (cluster: DefaultedCluster): boolean =>
  isDeletionBlocked(cluster) || isAwaitingFinalBackup(cluster);

/** The cluster will be torn down, either now or after its final backup. */
export const isClusterBeingDeleted = (cluster: DefaultedCluster): boolean =>
  cluster.metadata.deletionTimestamp !== undefined && !isDeletionBlocked(cluster);

export const isReadyForTeardown = (cluster: DefaultedCluster): boolean =>
  isClusterBeingDeleted(cluster) && !isAwaitingFinalBackup(cluster);

/**
 * Checks whether the volumes and their password Secrets must have no owner, which keeps the garbage collector
 * from deleting them. This includes any cluster whose deletion can be deferred, regardless of
 * `deletion.volumes`. teardown.ts then deletes them explicitly.
 */
export function shouldOrphanData({ spec }: Pick<DefaultedCluster, "spec">): boolean {
  const { protect, finalBackup, volumes } = spec.deletion;
  return protect || finalBackup || volumes === "retain" || resolveArchiveSettings(spec) !== undefined;
}

/**
 * Removes the record of an earlier wait for the archiver, which would make the next deletion skip its own. The
 * record remains if protection is turned on again, or if a deleted object is saved and applied again.
 */
export async function forgetFinalArchive(
  kube: Pick<KubeClient, "patch">,
  cluster: DefaultedCluster,
): Promise<boolean> {
  if (cluster.metadata.annotations?.[ANNOTATION.finalArchive] === undefined) return false;
  await kube.patch(toObjectRef(cluster), { metadata: { annotations: { [ANNOTATION.finalArchive]: null } } });
  return true;
}

/** The controller may not read namespaces, but a terminating namespace rejects every new object. */
export function isNamespaceTerminating(
  kube: Pick<KubeClient, "dryRunCreate">,
  cluster: DefaultedCluster,
  now: Date,
): Promise<boolean> {
  const probe = buildEventObject(cluster, { reason: "Refused", message: "Dry run." }, now);
  return kube.dryRunCreate(probe).then(() => false, isNamespaceTerminatingError);
}

/**
 * Turns protection off if the namespace is being deleted. Its pods and volumes are deleted regardless, and the
 * finalizer would only keep the namespace from ending. Returns true if the cluster was changed.
 */
export async function unprotectInTerminatingNamespace(
  kube: Pick<KubeClient, "dryRunCreate" | "patch">,
  cluster: DefaultedCluster,
  now: Date,
): Promise<boolean> {
  if (!isDeletionBlocked(cluster) || !(await isNamespaceTerminating(kube, cluster, now))) return false;
  await kube.patch(toObjectRef(cluster), { spec: { deletion: { protect: false } } });
  return true;
}

/** Returns the message for the Stalled condition and the event. */
export function describeBlockedDeletion({ metadata: { name } }: DefaultedCluster): string {
  const what = `Deletion of ${name} is blocked because the cluster is protected. It continues to run, and nothing has been removed.`;
  return `${what} Set spec.deletion.protect: false to complete the deletion.`;
}

/** Returns the event only until the Stalled condition reports the blocked deletion. */
export function buildBlockedDeletionEvents(cluster: DefaultedCluster): ClusterEvent[] {
  if (!isDeletionBlocked(cluster)) return [];
  const message = describeBlockedDeletion(cluster);
  const stalled = cluster.status?.conditions?.find(({ type }) => type === "Stalled");
  // Another reason takes precedence over Protected, in which case this same message is appended to its own.
  const isReported = stalled?.reason === "Protected" || stalled?.message.includes(message);
  return isReported ? [] : [{ reason: "Refused", message }];
}

/**
 * Stops the garbage collector from deleting the cluster's dependents. Returns true if it had started, in
 * which case another reconcile must recreate them.
 */
export async function cancelForegroundDeletion(
  kube: Pick<KubeClient, "patch">,
  cluster: DefaultedCluster,
): Promise<boolean> {
  const { finalizers = [], resourceVersion } = cluster.metadata;
  if (!finalizers.includes(FOREGROUND_FINALIZER)) return false;
  const rest = finalizers.filter((finalizer) => finalizer !== FOREGROUND_FINALIZER);
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, finalizers: rest } });
  return true;
}
