/** The PodDisruptionBudgets that preserve quorum (docs/adr/0006) and the read pools during node drains. */
import { LABEL } from "../../../api/kinds/labels";
import { resourceNames } from "../../../api/kinds/names";
import { getPoolMaxUnavailable } from "../../../api/plan/groups";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import {
  buildDisruptionBudget,
  DISRUPTION_BUDGET_TYPE,
  type DisruptionBudget,
} from "../../core/cluster/pods/disruptionBudget";
import { mayOwnAny } from "../../core/reconciler/cacheHints";
import type { ClusterLocation, ReconcileContext } from "../../core/reconciler/context";
import { deleteOwnedObject } from "../../core/reconciler/ownedObject";
import type { KubeObject } from "../../../lib/kube/objects";
import { buildOwnedMetadata } from "../../core/cluster/metadata";

export interface DisruptionBudgetInput {
  /** Includes voters that are being removed. */
  readonly voters: number;
  /** 0 blocks every eviction. */
  readonly maxUnavailable: number;
  /** Read replica pools, which are excluded because they do not count towards quorum. */
  readonly pools?: readonly string[];
}

export function buildVoterDisruptionBudget(
  { cluster, name }: ClusterLocation,
  { voters, maxUnavailable, pools = [] }: DisruptionBudgetInput,
): DisruptionBudget {
  const others = { matchExpressions: [{ key: LABEL.pool, operator: "NotIn", values: [...pools] }] };
  const matchLabels = { [LABEL.cluster]: name, [LABEL.component]: "instance" };
  const metadata = buildOwnedMetadata(cluster, resourceNames.budget(name), "budget");
  return buildDisruptionBudget(metadata, {
    // maxUnavailable would be unsafe. Kubernetes derives the expected count from the StatefulSets of
    // existing pods, so a missing pod (rejected, or about to be recreated) would not count as unavailable.
    minAvailable: computeMinAvailable(voters, maxUnavailable),
    selector: { matchLabels, ...(pools.length > 0 && others) },
  });
}

/**
 * With fewer than three voters, all can be evicted, or no node could be drained. An explicit 0 overrides
 * this.
 */
function computeMinAvailable(voters: number, maxUnavailable: number): number {
  if (maxUnavailable === 0) return voters;
  return voters < 3 ? 0 : Math.max(0, voters - maxUnavailable);
}

/** Lets drains evict as many replicas of a pool as a rolling restart would. A pool of one has no budget. */
export function buildPoolDisruptionBudgets(cluster: DefaultedCluster): readonly DisruptionBudget[] {
  const { name } = cluster.metadata;
  return (cluster.spec.readReplicas ?? []).flatMap((spec) => {
    const { name: pool, instances: size = 1 } = spec;
    if (size < 2) return [];
    const metadata = buildOwnedMetadata(cluster, resourceNames.poolService(name, pool), "budget");
    return buildDisruptionBudget(
      { ...metadata, labels: { ...metadata.labels, [LABEL.pool]: pool } },
      {
        minAvailable: size - getPoolMaxUnavailable(spec),
        selector: {
          matchLabels: { [LABEL.cluster]: name, [LABEL.component]: "instance", [LABEL.pool]: pool },
        },
        // Unlike a voter, a replica that is not ready is of no use to the others.
        unhealthyPodEvictionPolicy: "AlwaysAllow",
      },
    );
  });
}

/** The budget of a pool that has shrunk to one replica would block drains forever. */
export async function deleteObsoletePoolBudgets(context: ReconcileContext): Promise<void> {
  const { cluster, kube, name, namespace } = context;
  const wanted = buildPoolDisruptionBudgets(cluster).map(({ metadata }) => metadata.name);
  const isObsolete = ({ metadata }: KubeObject): boolean =>
    metadata.labels?.[LABEL.pool] !== undefined && !wanted.includes(metadata.name);
  const query = { ...DISRUPTION_BUDGET_TYPE, labels: { [LABEL.cluster]: name, [LABEL.component]: "budget" } };
  if (!mayOwnAny(context, query, isObsolete)) return;
  const budgets = await kube.list<KubeObject>({ ...query, namespace });
  for (const { metadata } of budgets.filter(isObsolete))
    await deleteOwnedObject(context, { ...DISRUPTION_BUDGET_TYPE, name: metadata.name });
}
