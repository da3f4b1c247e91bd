/**
 * A StatefulSet's volume claim template is immutable. When the volumes outgrow it or need another class, the
 * StatefulSet is recreated. Its pod keeps running and is adopted by the new one (instances/statefulset.ts).
 * An outdated template blocks nothing.
 */
import { ANNOTATION } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { isStopRequested, resolveClusterForMember, type DefaultedCluster } from "../../core/cluster/cluster";
import { isClaimTemplateOutdated } from "../../core/cluster/volumes/dataClaim";
import type { ObservedInstance } from "../../core/cluster/instance";
import { releaseVolumeOwnership } from "../../core/cluster/volumes/retention";
import { describeDisruptionWait } from "../../core/reconciler/disruption";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { VolumeState } from "../../core/reconciler/observed";
import { getChangedStorageClass, getTemplateStorageClass } from "./move";
import { toObjectRef, type KubeObject, type Pod, type StatefulSet } from "../../../lib/kube/objects";
import type { KubeClient } from "../../../lib/kube/port";
import { POD_TYPE, getStatefulSetRef, PVC_TYPE } from "../../core/cluster/objects";

/** Recreates at most one StatefulSet per reconcile. Call this after observing the volumes. */
export async function updateVolumeClaimTemplates(
  context: ReconcileContext,
  volumes: readonly VolumeState[],
): Promise<void> {
  const { cluster, kube, namespace, observed, members, disruption } = context;
  if (isStopRequested(cluster) || !members.leader) return;
  if (volumes.some(({ waitsFor }) => waitsFor !== undefined) || describeDisruptionWait(disruption)) return;
  for (const instance of (observed.instances ?? []).filter(isIdle)) {
    const group = resolveClusterForMember(cluster, instance);
    if (instance.storedStatefulSet && isTemplateCurrent(instance.storedStatefulSet, group)) continue;
    const ref = getStatefulSetRef(namespace, instance.name);
    const set = await kube.get<StatefulSet>(ref);
    if (set === undefined || set.metadata.deletionTimestamp !== undefined) continue;
    if (await renewTemplate(context, set, group)) return;
  }
}

const isClassRemoved = (set: StatefulSet, { spec }: DefaultedCluster): boolean =>
  getTemplateStorageClass(set) !== undefined && spec.storage.storageClass === undefined;

const isTemplateCurrent = (set: StatefulSet, group: DefaultedCluster): boolean =>
  !isClaimTemplateOutdated(set, group) && !isClassRemoved(set, group);

/** @returns false if the StatefulSet's volume template is up to date. */
async function renewTemplate(
  { kube, namespace }: ReconcileContext,
  set: StatefulSet,
  group: DefaultedCluster,
): Promise<boolean> {
  if (isTemplateCurrent(set, group)) return false;
  const name = resourceNames.dataVolume(set.metadata.name);
  const claim = await kube.get<KubeObject>({ ...PVC_TYPE, namespace, name });
  if (claim === undefined) return true;
  // After a cancelled move, the next volume must not be created on the abandoned class.
  const isCancelled = isClassRemoved(set, group) && isMarkedForMove(claim);
  if (!isClaimTemplateOutdated(set, group) && !isCancelled) return false;
  // A volume that the StatefulSet still owns could be deleted with it.
  if (await releaseVolumeOwnership(kube, [set], [claim])) return true;
  const markClaim = (movesTo: string | null) =>
    kube.patch(toObjectRef(claim), { metadata: { annotations: { [ANNOTATION.movesTo]: movesTo } } });
  const movesTo = getChangedStorageClass(set, group);
  // The move is recorded first, because the new template does not show that the volume must be replaced.
  if (movesTo !== undefined) await markClaim(movesTo);
  await copyResizeRecordToPod(kube, set);
  await kube.deleteAndOrphan(toObjectRef(set), set.metadata.uid);
  if (isCancelled) await markClaim(null);
  return true;
}

/** Without the StatefulSet's record, a pod that was resized in place would look outdated and be restarted. */
async function copyResizeRecordToPod(kube: KubeClient, set: StatefulSet): Promise<void> {
  const { name, namespace } = set.metadata;
  const record = set.metadata.annotations?.[ANNOTATION.resize];
  if (record === undefined) return;
  const pod = await kube.get<Pod>({ ...POD_TYPE, namespace, name: resourceNames.pod(name) });
  if (pod) await kube.patch(toObjectRef(pod), { metadata: { annotations: { [ANNOTATION.resize]: record } } });
}

const isMarkedForMove = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[ANNOTATION.movesTo] !== undefined;

/** Recreating the StatefulSet of a busy instance would lose pending requests for it or its pod. */
const isIdle = ({
  isInSpec,
  kind,
  pod,
  target,
  populatingFrom,
  volumeDeleted,
  member,
  pendingResize,
}: ObservedInstance): boolean =>
  isInSpec &&
  kind !== "witness" &&
  pod?.terminating === false &&
  member?.ready === true &&
  target?.isRevisionObserved === true &&
  target.restart === undefined &&
  populatingFrom === undefined &&
  pendingResize === undefined &&
  volumeDeleted === undefined;
