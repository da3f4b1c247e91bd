/** Interprets the controller's intent for this member's volume. */
import { instanceOfMember } from "../../api/kinds/names";
import type { Intent } from "../../api/wire/intent";
import type { WantedCluster } from "./desk";
import type { GroupState } from "./state";

/** `isRestored` means that the volume contains the backup that the cluster is bootstrapped from. */
export function wantedOf(intent: Intent, durable: GroupState["durable"], isRestored: boolean): WantedCluster {
  const { initialised, clusterId, formerClusterIds } = intent;
  const wanted: WantedCluster = {
    members: intent.members.filter(({ role }) => role === "voter").map(({ name }) => name),
    initialised,
    clusterId,
    formerClusterIds,
    published: intent.published ?? "",
    stopped: intent.stopped === true,
    lacksBackup: intent.restored === true && !isRestored,
    isMulti: intent.writers !== undefined,
    readOnly: intent.readOnly === true,
  };
  // After a recovery or in-place restore, the controller learns the new cluster ID only from its first
  // primary.
  if (durable.former.includes(clusterId)) {
    const alone = { members: [instanceOfMember(durable.memberId)], stopped: false, published: "" };
    return { ...wanted, ...alone, clusterId: durable.clusterId, formerClusterIds: durable.former };
  }
  // The members of the old cluster may still form a group, which must never open again.
  return formerClusterIds.includes(durable.clusterId) ? { ...wanted, members: [] } : wanted;
}
