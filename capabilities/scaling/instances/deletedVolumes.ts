/**
 * Detects volumes that were deleted while in use, by `kubectl delete pvc` or by GitOps pruning. Kubernetes
 * keeps them until the pod terminates and cannot undo the deletion, so the next restart would lose the data.
 */
import type { DeclaredMember } from "../../../api/kinds/members";
import { usesEphemeralStorage } from "../../../api/kinds/ephemeralStorage";
import { resourceNames } from "../../../api/kinds/names";
import type { KubeObject, Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { findMemberPod } from "./observe";
import { PVC_TYPE } from "../../core/cluster/objects";

/** Call this after listing the pods, so that a pod is never compared with its predecessor's volume. */

/** Returns an empty set for emptyDir storage. */
export async function findInstancesOnDeletedVolumes(
  { kube, namespace, cluster }: Pick<ReconcileContext, "kube" | "namespace" | "cluster">,
  members: readonly DeclaredMember[],
  { pods, claims }: { readonly pods: readonly Pod[]; readonly claims: readonly KubeObject[] },
): Promise<ReadonlySet<string>> {
  if (usesEphemeralStorage(cluster.spec)) return new Set();
  const isDeleted = async (member: DeclaredMember): Promise<boolean> => {
    const pod = findMemberPod(member.name, pods);
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return false;
    const name = resourceNames.dataVolume(member.name);
    const listed = claims.find(({ metadata }) => metadata.name === name);
    // A restored claim may lack the label. A claim whose finalizer was removed manually is gone although its
    // pod still runs.
    const claim = listed ?? (await kube.get<KubeObject>({ ...PVC_TYPE, namespace, name }));
    return claim === undefined || claim.metadata.deletionTimestamp !== undefined;
  };
  const found = await Promise.all(members.map(async (one) => ((await isDeleted(one)) ? [one.name] : [])));
  return new Set(found.flat());
}
