/**
 * Removes members that are no longer in the spec. The leader must first remove a voter from the Raft
 * configuration, or deleting its pod would leave an unresponsive voter. The StatefulSet is then deleted, and
 * `spec.storage.scaleIn` decides whether the volume is retained.
 */
import { ANNOTATION, LABEL } from "../../../api/kinds/labels";
import { computeChangePlan, type PlanStepOfKind } from "../../../api/plan/plan";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { getIntentEpoch, hasOutdatedIntent } from "../../core/cluster/intent";
import { toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import type { ClusterMembers } from "../../core/cluster/members/members";
import { toPlanMember, selectInstancesByName } from "../../core/cluster/members/planMembers";
import { releaseVolumeOwnership, type VolumeOwningStatefulSet } from "../../core/cluster/volumes/retention";
import { describeDisruptionWait } from "../../core/reconciler/disruption";
import { deleteExtraClaims } from "./extraVolumes";
import type { ObservedInstance } from "../../core/cluster/instance";
import type { ObservedClusterState, ScaleInProgress } from "../../core/reconciler/observed";
import { describeMembershipWait } from "../../core/cluster/members/votes";
import { readFencedInstances, formatFenceAnnotation } from "../../../api/kinds/fences";
import { getDataClaimRef, getStatefulSetRef } from "../../core/cluster/objects";
import { findWait } from "../../core/status/findWait";

export async function reconcileScaleIn(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  await removeStaleFences(context);
  const { instances = [] } = context.observed;
  const wanted = {
    epoch: getIntentEpoch(context.cluster),
    generation: context.cluster.metadata.generation ?? 1,
  };
  const waiting: ScaleInProgress["waiting"][number][] = [];
  const removed: ScaleInProgress["removed"][number][] = [];
  for (const { instance, volumes } of planRemovals(context.cluster, instances)) {
    const { name } = instance;
    const waitsFor =
      findWait(context, "volumeRemoval", name) ??
      findWait(context, "scaling") ??
      findMemberRemovalBlocker(instance, context.members, wanted) ??
      describeDisruptionWait(context.disruption);
    if (waitsFor !== undefined) waiting.push({ name, waitsFor });
    else {
      const volume = await removeMember(context, name, volumes);
      if (volume !== undefined) removed.push({ name, volume });
      else
        waiting.push({ name, waitsFor: `Kubernetes to release the volume of ${name} from its StatefulSet` });
    }
  }
  return { scaleIn: { waiting, removed } };
}

type VolumePolicy = PlanStepOfKind<"remove">["volumes"];

/** Uses the plan that admission prints (api/plan/plan.ts). */
function planRemovals(
  { spec }: DefaultedCluster,
  instances: readonly ObservedInstance[],
): readonly { readonly instance: ObservedInstance; readonly volumes: VolumePolicy }[] {
  const observed = { members: instances.map(toPlanMember) };
  const desired = { members: instances.filter((one) => one.isInSpec).map(toPlanMember), spec };
  return computeChangePlan({ observed, desired }).flatMap((step) => {
    if (step.action !== "remove") return [];
    const departing = step.members.map((member) => member.name);
    return selectInstancesByName(departing, instances).map((instance) => ({
      instance,
      volumes: step.volumes,
    }));
  });
}

/** Returns a `waitsFor` phrase, or undefined if the member can be removed. */
export function findMemberRemovalBlocker(
  instance: Pick<ObservedInstance, "name" | "kind" | "member">,
  members: ClusterMembers,
  wanted: { readonly epoch: number; readonly generation: number },
): string | undefined {
  const { name, kind } = instance;
  if (kind === "learner") return undefined; // Learners do not count towards quorum.
  const { leader, pendingChange } = members;
  if (!leader) return "a primary, which is needed to change the membership";
  if (hasOutdatedIntent(leader, wanted)) return `${leader.name} to receive the new member list`;
  if (pendingChange?.name === name) return pendingChange.waitsFor;
  if (members.hasVote(name)) {
    if (pendingChange) return `the membership change of ${pendingChange.name} to complete`;
    const detail = describeMembershipWait(leader);
    return `${leader.name} to remove ${name} from the voters${detail === undefined ? "" : ` (${detail})`}`;
  }
  // The member learns of its removal from the leader's heartbeats, and could start an election until then.
  return members.considersItselfVoter(instance) ? `${name} to learn that it is no longer a voter` : undefined;
}

/**
 * Returns the policy applied to the volume, or undefined while the StatefulSet still owns a volume that must
 * be retained.
 */
async function removeMember(
  { kube, namespace, cluster }: ReconcileContext,
  name: string,
  policy: VolumePolicy,
): Promise<VolumePolicy | undefined> {
  const ref = getStatefulSetRef(namespace, name);
  const claim = getDataClaimRef(namespace, name);
  const set = await kube.get<VolumeOwningStatefulSet>(ref);
  const clusterName = cluster.metadata.name;
  // The StatefulSet must have the cluster's label. Its claim counts as the cluster's even without one, as
  // after a restore.
  if (set?.metadata.labels?.[LABEL.cluster] !== clusterName) return policy;
  if (policy === "none") {
    await kube.delete(toObjectRef(set));
    return policy;
  }
  const stored = await kube.get<KubeObject>(claim);
  const belongsToCluster = (stored?.metadata.labels?.[LABEL.cluster] ?? clusterName) === clusterName;
  if (policy === "retain" || !belongsToCluster) {
    if (await releaseVolumeOwnership(kube, [set], stored ? [stored] : [])) return undefined;
  }
  // The volume is deleted first. It remains until its pod is gone, and an interrupted reconcile still finds
  // the StatefulSet.
  else {
    await deleteExtraClaims(kube, cluster, name);
    if (stored) await kube.delete(claim, stored.metadata.uid);
  }
  await kube.delete(toObjectRef(set));
  return belongsToCluster ? policy : "retain";
}

/**
 * Removes the fences of deleted instances, so that a later instance with the same name is not fenced. A
 * concurrent write to the cluster causes a conflict, and the next reconcile retries.
 */
async function removeStaleFences({ kube, cluster, observed }: ReconcileContext): Promise<void> {
  const { instances } = observed;
  const fences = Object.entries(readFencedInstances(cluster));
  const left = fences.filter(([name]) => instances?.some((one) => one.name === name) !== false);
  if (left.length === fences.length) return;
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.fenced]: formatFenceAnnotation(Object.fromEntries(left)) };
  await kube.patch(toObjectRef(cluster), { metadata: { resourceVersion, annotations } });
}
