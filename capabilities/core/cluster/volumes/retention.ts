/** Protects volumes that must outlive their StatefulSet. */
import { findMissingNoPruneAnnotations } from "../../../../api/kinds/labels";
import { toObjectRef, type KubeObject } from "../../../../lib/kube/objects";
import type { KubeClient } from "../../../../lib/kube/port";

export interface VolumeOwningStatefulSet extends KubeObject {
  readonly spec?: { readonly persistentVolumeClaimRetentionPolicy?: { readonly whenDeleted?: string } };
}

/**
 * StatefulSets own their volumes while `spec.deletion.volumes` is "delete", and briefly afterwards. Returns
 * true until Kubernetes has released all `claims`. Deleting the StatefulSets before then would delete the
 * volumes.
 */
export async function releaseVolumeOwnership(
  kube: KubeClient,
  sets: readonly VolumeOwningStatefulSet[],
  claims: readonly KubeObject[],
): Promise<boolean> {
  const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain" } };
  const owning = sets.filter(
    (set) => set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === "Delete",
  );
  await Promise.all(owning.map((set) => kube.patch(toObjectRef(set), { spec })));
  const uids = new Set(sets.map(({ metadata }) => metadata.uid));
  if (owning.length > 0) return true; // Kubernetes may be adding an owner reference right now.
  return claims.some(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uids.has(uid)));
}

/**
 * Annotates ownerless volumes so that GitOps tools do not prune them. The claim templates cannot do this,
 * because they are immutable and do not affect existing volumes.
 */
export async function protectVolumesFromPruning(
  kube: Pick<KubeClient, "patch">,
  claims: readonly KubeObject[],
): Promise<void> {
  const patches = claims.flatMap((claim) => {
    const annotations = findMissingNoPruneAnnotations(claim.metadata);
    return annotations ? [kube.patch(toObjectRef(claim), { metadata: { annotations } })] : [];
  });
  await Promise.all(patches);
}
