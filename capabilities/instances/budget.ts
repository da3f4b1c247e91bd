/** The PodDisruptionBudget that preserves quorum during node drains (docs/adr/0006). */
import type { V1PodDisruptionBudget } from "@kubernetes/client-node";
import { LABEL, clusterLabels } from "../../api/kinds/labels";
import { names } from "../../api/kinds/names";
import type { ClusterPlace } from "../run/context";
import { ownerOf, type Built } from "../../kube/objects";

export type DisruptionBudget = Built<V1PodDisruptionBudget>;

export interface BudgetInput {
  /** Includes voters that are being removed. */
  readonly voters: number;
  /** 0 blocks every eviction. */
  readonly maxUnavailable: number;
  /** Read replica pools, which are excluded because they do not count towards quorum. */
  readonly pools?: readonly string[];
}

export function disruptionBudget(
  { cluster, name, namespace }: ClusterPlace,
  { voters, maxUnavailable, pools = [] }: BudgetInput,
): DisruptionBudget {
  const others = { matchExpressions: [{ key: LABEL.pool, operator: "NotIn", values: [...pools] }] };
  const matchLabels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  return {
    apiVersion: "policy/v1",
    kind: "PodDisruptionBudget",
    metadata: {
      name: names.budget(name),
      namespace,
      labels: clusterLabels(name, "budget"),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      // maxUnavailable would be unsafe. Kubernetes derives the expected count from the StatefulSets of
      // existing pods, so a missing pod (rejected, or about to be recreated) would not count as unavailable.
      minAvailable: staying(voters, maxUnavailable),
      selector: { matchLabels, ...(pools.length > 0 && others) },
    },
  };
}

/**
 * With fewer than three voters, all can be evicted, or no node could be drained. An explicit 0 overrides
 * this.
 */
function staying(voters: number, maxUnavailable: number): number {
  if (maxUnavailable === 0) return voters;
  return voters < 3 ? 0 : Math.max(0, voters - maxUnavailable);
}
