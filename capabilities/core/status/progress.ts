/** Reports the progress of a cluster that is being created or started. */
import type { DefaultedCluster } from "../cluster/cluster";
import { describeInstanceState, type ObservedInstance } from "../cluster/instance";
import type { ClusterMembers } from "../cluster/members/members";

/** A new cluster accepts writes shortly before its application can log in. */
export const isAwaitingInitialAccounts = (
  { status }: DefaultedCluster,
  { writer }: ClusterMembers,
): boolean => status?.phase === "Creating" && writer?.accountsDue === true;

export function describeInstanceStates(instances: readonly ObservedInstance[]): string {
  return instances.map((instance) => `${instance.name}: ${describeInstanceState(instance)}`).join("; ");
}
