/** Builds a PodDisruptionBudget that a cluster owns. Pure. */
import type { V1PodDisruptionBudget, V1PodDisruptionBudgetSpec } from "@kubernetes/client-node";
import { buildClusterOwnerReference, type TypedKubeObject } from "../../../../lib/kube/objects";

export type DisruptionBudget = TypedKubeObject<V1PodDisruptionBudget>;

export const DISRUPTION_BUDGET_TYPE = { apiVersion: "policy/v1", kind: "PodDisruptionBudget" } as const;

export const buildDisruptionBudget = (
  cluster: Parameters<typeof buildClusterOwnerReference>[0],
  { name, labels }: { readonly name: string; readonly labels: Record<string, string> },
  spec: V1PodDisruptionBudgetSpec,
): DisruptionBudget => ({
  ...DISRUPTION_BUDGET_TYPE,
  metadata: {
    name,
    namespace: cluster.metadata.namespace,
    labels,
    ownerReferences: [buildClusterOwnerReference(cluster)],
  },
  spec,
});
