/** Tracks how long a member has been unresponsive, and advises on replacing it. */
import { describeRebuildLoss } from "../../../api/plan/rebuild";
import { formatMemberDeletion, PRESUMED_LOST_AFTER_MS } from "../../core/status/nextStep";
import { formatDuration } from "../../../api/kinds/duration";
import { resourceNames } from "../../../api/kinds/names";
import { isStopRequested } from "../../core/cluster/cluster";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { ClusterStatusContext } from "../../core/reconciler/statusFacts";
import type { ObservedInstance } from "../../core/cluster/instance";

const MINUTE_MS = 60_000;
/** The limit in the CRD schema. */
const MAX_PHASE_LENGTH = 256;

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

/**
 * Advises replacing a member that has been unresponsive for minutes. With an empty volume it joins as a new
 * member and clones the data, and the old member is removed. That requires a primary.
 */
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
  const { name } = instance;
  const where = instance.pod?.node === undefined ? "" : ` on ${instance.pod.node}`;
  // Without a primary, an unresponsive member may be the only one with some acknowledged commits. The
  // controller itself may also be partitioned.
  const { leader, assessed, getAssessment } = facts.members;
  const assessment = getAssessment(name);
  if (leader && assessment && describeRebuildLoss(assessed, assessment) !== undefined)
    return `unresponsive for ${minutes}${where}. Bring it back online if possible: it may hold data that no other member has`;
  if (leader === undefined)
    return `unresponsive for ${minutes}${where}. Bring it back online, and do not delete its volume: it may hold the only copy of some commits`;
  const text = `unresponsive for ${minutes}${where}. If it is permanently lost, run: ${formatMemberDeletion(instance, facts)}`;
  // A command that is truncated in the status would delete too little.
  return text.length <= MAX_PHASE_LENGTH
    ? text
    : `unresponsive for ${minutes}${where}. If it is permanently lost, delete all its volumes, then pod ${resourceNames.pod(name)}`;
}
