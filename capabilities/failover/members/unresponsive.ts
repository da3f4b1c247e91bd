/** Tracks how long a member has been unresponsive. */
import { PRESUMED_LOST_AFTER_MS } from "../../core/status/nextStep";
import { formatDuration } from "../../../api/kinds/duration";
import { isStopRequested } from "../../core/cluster/cluster";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";
import type { ObservedInstance } from "../../core/cluster/instance";

const MINUTE_MS = 60_000;

/** Returns an RFC 3339 time, or undefined if the member is responding or has never responded. */
export function getUnresponsiveSince(
  { name, member }: ObservedInstance,
  { cluster, now }: ClusterStatusContext,
): string | undefined {
  if (member || isStopRequested(cluster)) return undefined;
  const before = cluster.status?.members?.find((one) => one.name === name);
  const isNew = before === undefined || (before.role === "unknown" && before.silentSince === undefined);
  return isNew ? undefined : (before.silentSince ?? formatRfc3339(now));
}

/** Describes a member that has been unresponsive for minutes. `status.nextStep` has the remedy. */
export function describeLostMember(
  instance: ObservedInstance,
  facts: ClusterStatusContext,
): string | undefined {
  const since = getUnresponsiveSince(instance, facts);
  if (since === undefined || !instance.isInSpec) return undefined;
  const silentMs = facts.now.getTime() - Date.parse(since);
  if (silentMs < PRESUMED_LOST_AFTER_MS) return undefined;
  // Rounded to whole minutes, so that the status does not change every second.
  const minutes = formatDuration(Math.floor(silentMs / MINUTE_MS) * MINUTE_MS);
  const where = instance.pod?.node === undefined ? "" : ` on ${instance.pod.node}`;
  // The controller itself may be partitioned.
  const warning = facts.members.leader
    ? ""
    : ". Do not delete its volume: it may hold the only copy of some commits";
  return `unresponsive for ${minutes}${where}${warning}`;
}
