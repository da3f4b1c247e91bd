/** Selects the StatefulSets that updates/rollout/templates.ts applies after their preflight checks. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { toObjectRef, type StatefulSet } from "../../../lib/kube/objects";
import { isStopRequested, type DefaultedCluster } from "../../core/cluster/cluster";
import { isRestartingWithTemplate, isTemplateHeld } from "../../core/cluster/pods/heldTemplate";
import type { ObservedInstance, StatefulSetUpdate } from "../../core/cluster/instance";
import type { ReconcileContext } from "../../core/reconciler/context";

const getRevision = ({ spec }: StatefulSet): string | undefined =>
  spec?.template.metadata?.annotations?.[ANNOTATION.revision];

/** A template that the pod already matches needs no check. Pure. */
export function needsTemplateCheck(
  cluster: DefaultedCluster,
  { stored, desired }: StatefulSetUpdate,
  observePod: () => ObservedInstance["pod"],
): boolean {
  const { preflight, strategy } = cluster.spec.update;
  if (preflight === "none" || strategy === "onDelete" || isStopRequested(cluster)) return false;
  if (getRevision(stored) === getRevision(desired)) return false;
  const isOwned = stored.metadata.ownerReferences?.some(({ uid }) => uid === cluster.metadata.uid) === true;
  if (!isOwned || [stored, desired].some(({ spec }) => spec?.replicas === 0)) return false;
  const pod = observePod();
  if (pod?.revision === getRevision(desired)) return false;
  const { name } = stored.metadata;
  return (
    isTemplateHeld(stored) || pod?.node !== undefined || isRestartingWithTemplate(cluster, { name, pod })
  );
}

export async function clearTemplateHolds(
  { kube }: ReconcileContext,
  sets: readonly StatefulSet[],
): Promise<void> {
  const annotations = { [ANNOTATION.templateHeld]: null };
  for (const set of sets.filter(isTemplateHeld))
    await kube.patch(toObjectRef(set), { metadata: { annotations } });
}
