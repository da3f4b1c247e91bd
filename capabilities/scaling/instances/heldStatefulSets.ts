/**
 * The StatefulSets of a cluster with older pods keep their templates (core/reconciler/olderPods.ts), so that a pod
 * that is evicted returns with the same release as the others.
 */
import { containsDesiredFields } from "../../../lib/kube/apply";
import { toObjectRef, type Pod, type StatefulSet } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { findMemberPod } from "./observe";

/**
 * Updates only the replica count, so that a stop can be undone halfway, and the retention of the volumes. Returns the
 * StatefulSets to apply regardless: those that adopt an orphaned pod, which could not be stopped otherwise.
 */
export async function holdStatefulSets(
  { kube, applier }: ReconcileContext,
  desiredSets: readonly StatefulSet[],
  { existing, pods }: { readonly existing: ReadonlyMap<string, StatefulSet>; readonly pods: readonly Pod[] },
): Promise<readonly StatefulSet[]> {
  for (const desired of desiredSets) {
    const stored = existing.get(desired.metadata.name);
    const { replicas, persistentVolumeClaimRetentionPolicy } = desired.spec ?? {};
    const change = { spec: { replicas, persistentVolumeClaimRetentionPolicy } };
    if (!stored || containsDesiredFields(stored, change)) continue;
    applier.forget(desired);
    await kube.patch(toObjectRef(stored), change);
  }
  return desiredSets.filter(({ metadata: { name } }) => !existing.has(name) && findMemberPod(name, pods));
}
