/**
 * Removes members that are no longer in the spec. The leader must first remove a voter from the Raft
 * configuration, or deleting its pod would leave an unresponsive voter. The StatefulSet is then deleted, and
 * `spec.storage.scaleIn` decides whether the volume is retained.
 */
import { ANNOTATION, LABEL } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import { planOf, type StepOf } from "../../api/plan/plan";
import type { Cluster } from "../cluster/cluster";
import type { Context } from "../run/context";
import { epochOf, isBehind } from "../cluster/intent";
import { refOf, type KubeObject, type Ref } from "../../kube/objects";
import type { Members } from "../cluster/members/members";
import { memberOf, named } from "../cluster/planned";
import { freeVolumes, type OwningSet } from "../cluster/volumes";
import { afterDisruption } from "../run/disruption";
import { deleteExtraClaims } from "./extraVolumes";
import type { ObservedInstance } from "../cluster/instance";
import type { Observed, Retirement } from "../run/observed";
import { describeMembershipWait } from "../cluster/members/votes";
import { fencesOf, formatFences } from "../../api/kinds/fences";

export async function reconcileRetirement(context: Context): Promise<Partial<Observed>> {
  await forgetFences(context);
  const { instances = [] } = context.observed;
  const wanted = {
    epoch: epochOf(context.cluster),
    generation: context.cluster.metadata.generation ?? 1,
  };
  const waiting: Retirement["waiting"][number][] = [];
  const removed: Retirement["removed"][number][] = [];
  for (const { instance, volumes } of leavers(context.cluster, instances)) {
    const { name } = instance;
    const waitsFor =
      keptData(name, context.observed) ??
      staysFor(instance, context.members, wanted) ??
      afterDisruption(context.disruption);
    if (waitsFor !== undefined) waiting.push({ name, waitsFor });
    else {
      const volume = await remove(context, name, volumes);
      if (volume !== undefined) removed.push({ name, volume });
      else
        waiting.push({ name, waitsFor: `Kubernetes to release the volume of ${name} from its StatefulSet` });
    }
  }
  return { retirement: { waiting, removed } };
}

/** The volume that holds the pre-restore data is needed to revert the restore. */
const keptData = (name: string, { exchange }: Partial<Observed>): string | undefined =>
  exchange?.keptOn === name
    ? `MySQLRestore ${exchange.name} to be concluded, because the volume of ${name} holds the pre-restore data`
    : undefined;

type Fate = StepOf<"remove">["volumes"];

/** Uses the plan that admission prints (api/plan/plan.ts). */
function leavers(
  { spec }: Cluster,
  instances: readonly ObservedInstance[],
): readonly { readonly instance: ObservedInstance; readonly volumes: Fate }[] {
  const found = { members: instances.map(memberOf) };
  const wanted = { members: instances.filter((one) => one.wanted).map(memberOf), settings: spec };
  return planOf({ found, wanted }).flatMap((step) => {
    if (step.do !== "remove") return [];
    const going = step.members.map((member) => member.name);
    return named(going, instances).map((instance) => ({ instance, volumes: step.volumes }));
  });
}

/** Returns a `waitsFor` phrase, or undefined if the member can be removed. */
export function staysFor(
  instance: Pick<ObservedInstance, "name" | "kind" | "member">,
  members: Members,
  wanted: { readonly epoch: number; readonly generation: number },
): string | undefined {
  const { name, kind } = instance;
  if (kind === "learner") return undefined; // Learners do not count towards quorum.
  const { leader, change } = members;
  if (!leader) return "a primary, which is needed to change the membership";
  if (isBehind(leader, wanted)) return `${leader.name} to receive the new member list`;
  if (change?.name === name) return change.waitsFor;
  if (members.hasVote(name)) {
    if (change) return `the membership change of ${change.name} to complete`;
    const detail = describeMembershipWait(leader);
    return `${leader.name} to remove ${name} from the voters${detail === undefined ? "" : ` (${detail})`}`;
  }
  // The member learns of its removal from the leader's heartbeats, and could start an election until then.
  return members.believesInVote(instance) ? `${name} to learn that it is no longer a voter` : undefined;
}

/**
 * Returns the policy applied to the volume, or undefined while the StatefulSet still owns a volume that must
 * be retained.
 */
async function remove(
  { kube, namespace, cluster }: Context,
  name: string,
  fate: Fate,
): Promise<Fate | undefined> {
  const ref: Ref = { apiVersion: "apps/v1", kind: "StatefulSet", namespace, name };
  const claim: Ref = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    namespace,
    name: names.dataVolume(name),
  };
  const set = await kube.get<OwningSet>(ref);
  const c = cluster.metadata.name;
  // The StatefulSet must have the cluster's label. Its claim counts as the cluster's even without one, as
  // after a restore.
  if (set?.metadata.labels?.[LABEL.cluster] !== c) return fate;
  if (fate === "none") {
    await kube.delete(refOf(set));
    return fate;
  }
  const stored = await kube.get<KubeObject>(claim);
  const isOurs = (stored?.metadata.labels?.[LABEL.cluster] ?? c) === c;
  if (fate === "retain" || !isOurs) {
    if (await freeVolumes(kube, [set], stored ? [stored] : [])) return undefined;
  }
  // The volume is deleted first. It remains until its pod is gone, and an interrupted reconcile still finds
  // the StatefulSet.
  else {
    await deleteExtraClaims(kube, cluster, name);
    if (stored) await kube.delete(claim, stored.metadata.uid);
  }
  await kube.delete(refOf(set));
  return isOurs ? fate : "retain";
}

/**
 * Removes the fences of deleted instances, so that a later instance with the same name is not fenced. A
 * concurrent write to the cluster causes a conflict, and the next reconcile retries.
 */
async function forgetFences({ kube, cluster, observed }: Context): Promise<void> {
  const { instances } = observed;
  const fences = Object.entries(fencesOf(cluster));
  const left = fences.filter(([name]) => instances?.some((one) => one.name === name) !== false);
  if (left.length === fences.length) return;
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.fenced]: formatFences(Object.fromEntries(left)) };
  await kube.patch(refOf(cluster), { metadata: { resourceVersion, annotations } });
}
