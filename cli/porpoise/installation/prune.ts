/** Removes objects that the previous release or settings needed. Runs after the new pods are ready. */
import { describeRef, refOf, type KubeObject } from "../../../kube/objects";
import { PART_OF, isInstalled, type Manifest } from "../../../scripts/install/manifest";
import type { Kube } from "../../../kube/port";

const PRUNED: readonly (readonly [apiVersion: string, kind: string])[] = [
  ["rbac.authorization.k8s.io/v1", "ClusterRoleBinding"],
  ["rbac.authorization.k8s.io/v1", "ClusterRole"],
  ["rbac.authorization.k8s.io/v1", "RoleBinding"],
  ["rbac.authorization.k8s.io/v1", "Role"],
  ["networking.k8s.io/v1", "NetworkPolicy"],
  ["policy/v1", "PodDisruptionBudget"],
  ["v1", "ResourceQuota"],
  ["v1", "ServiceAccount"],
  ["v1", "ConfigMap"],
];

/**
 * @returns the names of the deleted objects
 * @throws KubeError at the first deletion that fails
 */
export async function prune(
  kube: Pick<Kube, "list" | "delete">,
  wanted: readonly Manifest[],
): Promise<string[]> {
  const names = new Set(wanted.map((manifest) => describeRef(refOf(manifest))));
  const removed: string[] = [];
  for (const [apiVersion, kind] of PRUNED) {
    const found = await kube.list<KubeObject>({ apiVersion, kind, labels: PART_OF });
    for (const ref of found.filter(isInstalled).map(refOf)) {
      if (names.has(describeRef(ref))) continue;
      await kube.delete(ref);
      removed.push(describeRef(ref));
    }
  }
  return removed;
}
