/** Removes objects that the previous release or settings needed. Runs after the new pods are ready. */
import { describeObjectRef, toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import {
  PART_OF_PORPOISE_LABEL,
  belongsToInstallation,
  type KubernetesManifest,
} from "../../install/manifest";
import type { KubeClient } from "../../../lib/kube/port";

const PRUNED_KINDS: readonly (readonly [apiVersion: string, kind: string])[] = [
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
export async function pruneObsoleteObjects(
  kube: Pick<KubeClient, "list" | "delete">,
  desired: readonly KubernetesManifest[],
): Promise<string[]> {
  const names = new Set(desired.map((manifest) => describeObjectRef(toObjectRef(manifest))));
  const removed: string[] = [];
  for (const [apiVersion, kind] of PRUNED_KINDS) {
    const found = await kube.list<KubeObject>({ apiVersion, kind, labels: PART_OF_PORPOISE_LABEL });
    for (const ref of found.filter(belongsToInstallation).map(toObjectRef)) {
      if (names.has(describeObjectRef(ref))) continue;
      await kube.delete(ref);
      removed.push(describeObjectRef(ref));
    }
  }
  return removed;
}
