/** The PodDisruptionBudget that preserves quorum during node drains (docs/adr/0006). */
import type { V1PodDisruptionBudget } from "@kubernetes/client-node";
import { LABEL, buildClusterLabels } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import type { ClusterLocation } from "../../core/run/context";
import { buildClusterOwnerReference, type TypedKubeObject } from "../../../lib/kube/objects";

export type DisruptionBudget = TypedKubeObject<V1PodDisruptionBudget>;

export interface DisruptionBudgetInput {
  /** Includes voters that are being removed. */
  readonly voters: number;
  /** 0 blocks every eviction. */
  readonly maxUnavailable: number;
  /** Read replica pools, which are excluded because they do not count towards quorum. */
  readonly pools?: readonly string[];
}

export function buildVoterDisruptionBudget(
  { cluster, name, namespace }: ClusterLocation,
  { voters, maxUnavailable, pools = [] }: DisruptionBudgetInput,
): DisruptionBudget {
  const others = { matchExpressions: [{ key: LABEL.pool, operator: "NotIn", values: [...pools] }] };
  const matchLabels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: {
      name: resourceNames.budget(name),
      namespace,
      labels: buildClusterLabels(name, "budget"),
      ownerReferences: [buildClusterOwnerReference(cluster)],
    },
    spec: {
      // maxUnavailable would be unsafe. Kubernetes derives the expected count from the StatefulSets of
      // existing pods, so a missing pod (rejected, or about to be recreated) would not count as unavailable.
      minAvailable: computeMinAvailable(voters, maxUnavailable),
      selector: { matchLabels, ...(pools.length > 0 && others) },
    },
  };
}

/**
 * With fewer than three voters, all can be evicted, or no node could be drained. An explicit 0 overrides
 * this.
 */
function computeMinAvailable(voters: number, maxUnavailable: number): number {
  if (maxUnavailable === 0) return voters;
  return voters < 3 ? 0 : Math.max(0, voters - maxUnavailable);
}
