/** The status of a cluster that is stopping, stopped or starting again. */
import { HEALTHY_REASON } from "../../../api/kinds/conditions";
import { isStopRequested, type DefaultedCluster } from "../cluster/cluster";
import type { ClusterMembers } from "../cluster/members/members";
import {
  findClusterCondition,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../reconciler/statusFacts";
import { describeInstanceStates } from "./progress";

/** Returns the Reconciling condition, or undefined unless `spec.stopped` is set. */
export function buildStoppingCondition({
  cluster,
  observed,
}: ClusterStatusContext): ConditionFinding | undefined {
  if (!isStopRequested(cluster)) return undefined;
  const waitsFor = observed.stop?.waitsFor;
  if (waitsFor === undefined)
    return {
      type: "Reconciling",
      status: "False",
      reason: HEALTHY_REASON,
      message: "The cluster is stopped.",
    };
  const message = `Stopping the cluster: waiting for ${waitsFor}.`.slice(0, 4_000);
  return { type: "Reconciling", status: "True", reason: "Updating", message };
}

/** The Available condition keeps the reason Stopped until a restarted cluster has a primary. */
export function isClusterStarting(cluster: DefaultedCluster, members: ClusterMembers): boolean {
  const before = findClusterCondition(cluster.status, "Available");
  return !isStopRequested(cluster) && members.leader === undefined && before?.reason === "Stopped";
}

export const describeClusterStart = ({ all }: ClusterMembers): string =>
  `Starting the cluster. ${describeInstanceStates(all)}.`;
