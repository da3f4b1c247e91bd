/** Interprets the controller's intent for this member's volume. */
import { getInstanceName } from "../../../api/kinds/names";
import type { ClusterIntent } from "../../../api/wire/intent";
import type { DesiredGroupCluster } from "./stateStore";
import type { GroupMemberState } from "./state";

/** `isRestored` means that the volume contains the backup that the cluster is bootstrapped from. */
export function deriveDesiredGroupCluster(
  intent: ClusterIntent,
  durable: GroupMemberState["durable"],
  isRestored: boolean,
): DesiredGroupCluster {
  const { initialised, clusterId, formerClusterIds } = intent;
  const desired: DesiredGroupCluster = {
    members: intent.members.filter(({ role }) => role === "voter").map(({ name }) => name),
    initialised,
    clusterId,
    formerClusterIds,
    lastObservedGtids: intent.published ?? "",
    stopped: intent.stopped === true,
    awaitsRestore: intent.restored === true && !isRestored,
    isMultiPrimary: intent.writers !== undefined,
    routesWritersToAll: intent.writers === "all",
    readOnly: intent.readOnly === true,
    isRebuilding: intent.rebuilding?.includes(getInstanceName(durable.memberId)) === true,
  };
  // After a recovery, the controller learns the new cluster ID only from its first primary. After a data swap,
  // `stopped` keeps the member closed until the swap is committed.
  if (durable.formerClusterIds.includes(clusterId)) {
    const alone = { members: [getInstanceName(durable.memberId)], lastObservedGtids: "" };
    return { ...desired, ...alone, clusterId: durable.clusterId, formerClusterIds: durable.formerClusterIds };
  }
  // The members of the old cluster may still form a group, which must never open again.
  return formerClusterIds.includes(durable.clusterId) ? { ...desired, members: [] } : desired;
}
