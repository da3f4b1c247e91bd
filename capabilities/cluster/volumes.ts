/** Protects volumes that must outlive their StatefulSet. */
import { lackingUnpruned } from "../../api/kinds/labels";
import { refOf, type KubeObject } from "../../kube/objects";
import type { Kube } from "../../kube/port";

export interface OwningSet extends KubeObject {
  readonly spec?: { readonly persistentVolumeClaimRetentionPolicy?: { readonly whenDeleted?: string } };
}

/**
 * StatefulSets own their volumes while `spec.deletion.volumes` is "delete", and briefly afterwards. Returns
 * true until Kubernetes has released all `claims`. Deleting the StatefulSets before then would delete the
 * volumes.
 */
export async function freeVolumes(
  kube: Kube,
  sets: readonly OwningSet[],
  claims: readonly KubeObject[],
): Promise<boolean> {
  const spec = { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain" } };
  const owning = sets.filter(
    (set) => set.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === "Delete",
  );
  await Promise.all(owning.map((set) => kube.patch(refOf(set), { spec })));
  const uids = new Set(sets.map(({ metadata }) => metadata.uid));
  if (owning.length > 0) return true; // Kubernetes may be adding an owner reference right now.
  return claims.some(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uids.has(uid)));
}

/**
 * Annotates ownerless volumes so that GitOps tools do not prune them. The claim templates cannot do this,
 * because they are immutable and do not affect existing volumes.
 */
export async function forbidPruning(kube: Pick<Kube, "patch">, claims: readonly KubeObject[]): Promise<void> {
  const patches = claims.flatMap((claim) => {
    const annotations = lackingUnpruned(claim.metadata);
    return annotations ? [kube.patch(refOf(claim), { metadata: { annotations } })] : [];
  });
  await Promise.all(patches);
}
