/**
 * Decides when to swap a cluster's data and how to handle failures. The cluster is closed during the swap,
 * which means that it has no primary: a member with the old data would accept writes that are about to be
 * lost. Pure.
 */
import { agentReportsClosedState } from "../../../api/wire/earlierReleases";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { ObservedInstance } from "../../core/cluster/instance";
import { reportsPrimaryRole } from "../../core/cluster/members/leadership";
import type { ClusterMembers } from "../../core/cluster/members/members";
import { type InactiveData, INACTIVE_DATA } from "../../../api/wire/restore";
import { joinInstanceNames } from "../../core/reconciler/statusFacts";

export interface DataSwapInput {
  readonly restore: MySQLRestore;
  /** The cluster's current ID. */
  readonly clusterId: string;
  readonly instances: readonly ObservedInstance[];
  readonly members: ClusterMembers;
  /** A `waitsFor` phrase for an activity that must finish first. */
  readonly blockingActivity?: string;
  readonly now: Date;
}

/** `reason` is a complete clause without a full stop. */
export type DataSwapStep =
  | { readonly action: "wait"; readonly waitsFor: string }
  /** Switch over to the restoring member, so that the data it sets aside contains every commit. */
  | { readonly action: "transfer"; readonly from: string }
  /** Allow no primary from now on. */
  | { readonly action: "close" }
  | { readonly action: "requestSwap" }
  /** Resume with the current data and retry later. */
  | { readonly action: "reopen"; readonly reason: string }
  /** Swap the pre-restore data back in, because the member cannot serve the restored data. */
  | { readonly action: "rollBack"; readonly reason: string }
  /** The cluster is serving the swapped data. */
  | { readonly action: "finish" };

/** Kept short because clients are blocked meanwhile. */
const CLOSE_TIMEOUT_MS = 30_000;
const RETRY_DELAY_MS = 60_000;
/**
 * A member that is unresponsive for this long after the swap request may be lost. Only the user can confirm
 * that.
 */
export const RESTORE_UNRESPONSIVE_TIMEOUT_MS = 300_000;
/** Allows for crash recovery and an election. A longer outage is not transient. */
const OPEN_TIMEOUT_MS = 600_000;

/** Returns the pre-restore data if the user reverted the restore or it failed. */
export const selectDataToSwapIn = ({ spec, status }: MySQLRestore): InactiveData =>
  spec.conclude === "revert" || status?.swap?.failure !== undefined
    ? INACTIVE_DATA.previous
    : INACTIVE_DATA.restored;

/** Returns whether the members must be told that none of them may become the primary. */
export const isClosedForDataSwap = ({ status }: MySQLRestore, clusterId: string): boolean =>
  status?.phase === "Swapping" && status.swap?.clusterId !== clusterId;

/**
 * Returns whether the swap request may have arrived. The cluster must then stay closed until the member
 * confirms the swap, even if the restore is deleted.
 */
export const isDataSwapRequested = (restore: MySQLRestore, clusterId: string): boolean =>
  isClosedForDataSwap(restore, clusterId) && restore.status?.swap?.orderedTime !== undefined;

/** Closes the cluster only when every electable member responds, so that the downtime lasts only seconds. */
export function decideStepBeforeDataSwap(situation: DataSwapInput): DataSwapStep {
  const { restore, members, blockingActivity, now } = situation;
  const { leader, electable } = members;
  const { instance = "", swap } = restore.status ?? {};
  if (blockingActivity !== undefined) return wait(blockingActivity);
  const lastMs = Date.parse(swap?.closedTime ?? "");
  const hasFailed = swap !== undefined && swap.clusterId === undefined;
  if (hasFailed && now.getTime() - lastMs < RETRY_DELAY_MS)
    return wait("one minute before retrying the data swap");
  const silent = electable.filter(({ member }) => member === undefined);
  if (silent.length > 0)
    return wait(
      `${joinInstanceNames(silent)} to respond, because every instance must acknowledge the data swap`,
    );
  const old = electable.filter(({ member }) => member === undefined || !agentReportsClosedState(member));
  if (old.length > 0) return wait(`${joinInstanceNames(old)} to be upgraded to the current agent version`);
  if (selectDataToSwapIn(restore) === INACTIVE_DATA.previous) return { action: "close" };
  if (leader === undefined) return wait("a primary");
  return leader.name === instance ? { action: "close" } : { action: "transfer", from: leader.name };
}

/** Applies from when the cluster is closed until it serves the swapped data. */
export function decideStepDuringDataSwap(situation: DataSwapInput): DataSwapStep {
  const { restore, clusterId, instances, members } = situation;
  const { instance = "", swap = {} } = restore.status ?? {};
  const restoringMember = instances.find(({ name }) => name === instance)?.member;
  if (clusterId === swap.clusterId)
    return members.leader
      ? { action: "finish" }
      : wait(`${instance} to start serving: ${restoringMember?.phase ?? "its agent is not responding"}`);
  if (restoringMember && restoringMember.clusterId === swap.clusterId)
    return decideWhileOpening(situation, restoringMember);
  if (swap.orderedTime === undefined) return decideWhileClosing(situation);
  // The member may have received the request, so no other member may become the primary until it responds.
  return restoringMember ? { action: "requestSwap" } : wait(describeUnresponsiveMember(situation, instance));
}

/** The member is always briefly unavailable during a swap, so the remedy appears only after a timeout. */
function describeUnresponsiveMember({ restore, now }: DataSwapInput, instance: string): string {
  const sinceMs = now.getTime() - Date.parse(restore.status?.swap?.orderedTime ?? "");
  const awaited = `${instance} to respond after the data swap request`;
  if (sinceMs < RESTORE_UNRESPONSIVE_TIMEOUT_MS) return awaited;
  return `${awaited}. If its volume is lost, delete the MySQLRestore so that the other members resume with the pre-restore data`;
}

function decideWhileClosing({ restore, members, clusterId, now }: DataSwapInput): DataSwapStep {
  const open = members.electable.filter(({ member }) => !hasAcknowledgedClosure(member, clusterId));
  if (open.length === 0) return { action: "requestSwap" };
  const sinceMs = now.getTime() - Date.parse(restore.status?.swap?.closedTime ?? "");
  const reason = `${joinInstanceNames(open)} did not stop serving within ${CLOSE_TIMEOUT_MS / 1_000} seconds`;
  // A member that has already swapped its data has a new cluster ID, so only another swap can undo that.
  const canReopen = restore.status?.swap?.failure === undefined;
  return canReopen && sinceMs > CLOSE_TIMEOUT_MS
    ? { action: "reopen", reason }
    : wait(`${joinInstanceNames(open)} to stop serving for the data swap`);
}

/** A member with a different cluster ID, from an earlier swap, cannot become the others' primary. */
const hasAcknowledgedClosure = (member: MemberStatus | undefined, clusterId: string): boolean =>
  member !== undefined &&
  !reportsPrimaryRole(member) &&
  (member.closed === true || member.clusterId !== clusterId);

/** The member has swapped its data and is the only member of the new cluster. */
function decideWhileOpening(
  { restore, now }: DataSwapInput,
  { name, phase, cause }: MemberStatus,
): DataSwapStep {
  const sinceMs = now.getTime() - Date.parse(restore.status?.swap?.orderedTime ?? "");
  if (selectDataToSwapIn(restore) === INACTIVE_DATA.previous || sinceMs < OPEN_TIMEOUT_MS)
    return wait(`${name} to start serving: ${phase}`);
  const reason = `${name} did not start serving the restored data within ${OPEN_TIMEOUT_MS / 60_000} minutes: ${cause ?? phase}`;
  return { action: "rollBack", reason };
}
const wait = (waitsFor: string): DataSwapStep => ({ action: "wait", waitsFor });
