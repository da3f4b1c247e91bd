/** Builds a PodDisruptionBudget. Pure. */
import type { V1PodDisruptionBudget, V1PodDisruptionBudgetSpec } from "@kubernetes/client-node";
import type { KubernetesMetadata, TypedKubeObject } from "../../../../lib/kube/objects";

export type DisruptionBudget = TypedKubeObject<V1PodDisruptionBudget>;

export const DISRUPTION_BUDGET_TYPE = { apiVersion: "policy/v1", kind: "PodDisruptionBudget" } as const;

export const buildDisruptionBudget = (
  metadata: KubernetesMetadata,
  spec: V1PodDisruptionBudgetSpec,
): DisruptionBudget => ({ ...DISRUPTION_BUDGET_TYPE, metadata, spec });
