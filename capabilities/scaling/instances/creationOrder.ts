/**
 * A bootstrap Job ties the first instance's volume to a node or zone. Another member that was scheduled there first
 * would share it permanently or, with required anti-affinity, keep the first instance from ever starting. Pure.
 */
import { bootstrapsWithData } from "../../../api/kinds/bootstrap";
import type { DeclaredMember } from "../../../api/kinds/members";
import type { Pod, StatefulSet } from "../../../lib/kube/objects";
import { isStopRequested } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { findMemberPod } from "./observe";

/** A gang scheduler places no pod until the others exist. */
const GANG_SCHEDULING_WAIT_MS = 60_000;
const DEFAULT_SCHEDULER = "default-scheduler";

/** Leaves out the members that must not start until the first instance has a node. */
export function listMembersToApply(
  { cluster, initialised, now }: Pick<ReconcileContext, "cluster" | "initialised" | "now">,
  members: readonly DeclaredMember[],
  { existing, pods }: { readonly existing: ReadonlyMap<string, StatefulSet>; readonly pods: readonly Pod[] },
): readonly DeclaredMember[] {
  const first = members.find(({ kind }) => kind === "voter");
  if (!first || initialised || !bootstrapsWithData(cluster.spec) || isStopRequested(cluster)) return members;
  if (!isAwaitingNode(findMemberPod(first.name, pods), now)) return members;
  return members.filter((member) => member === first || existing.get(member.name)?.spec?.replicas === 1);
}

/** The status reports a pod that is rejected or cannot be scheduled. The other members are of no use without it. */
function isAwaitingNode(pod: Pod | undefined, now: Date): boolean {
  if (!pod?.spec) return true;
  const { nodeName, schedulerName = DEFAULT_SCHEDULER, schedulingGates = [] } = pod.spec;
  const mayAwaitOthers = schedulerName !== DEFAULT_SCHEDULER || schedulingGates.length > 0;
  const ageMs = now.getTime() - Date.parse(pod.metadata.creationTimestamp ?? "");
  return !nodeName && !(mayAwaitOthers && ageMs > GANG_SCHEDULING_WAIT_MS);
}
