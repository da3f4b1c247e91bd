/**
 * Decides when to swap a cluster's data and how to handle failures. The cluster is closed during the swap,
 * which means that it has no primary: a member with the old data would accept writes that are about to be
 * lost. Pure.
 */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import type { MySQLRestore } from "../../../api/kinds/mysqlrestore";
import type { ObservedInstance } from "../../core/cluster/instance";
import { isWritablePrimary, reportsPrimaryRole } from "../../core/cluster/members/leadership";
import type { ClusterMembers } from "../../core/cluster/members/members";
import { type InactiveData, INACTIVE_DATA } from "../../../api/wire/restore";
import { joinInstanceNames } from "../../core/reconciler/statusFacts";

export interface DataSwapInput {
  readonly restore: MySQLRestore;
  /** The cluster's current ID. */
  readonly clusterId: string;
  readonly revokedClusterIds: readonly string[];
  readonly instances: readonly ObservedInstance[];
  readonly members: ClusterMembers;
  /** A `waitsFor` phrase for an activity that must finish first. */
  readonly blockingActivity?: string;
  readonly electionTimeoutMs: number;
  readonly now: Date;
}

/** `reason` is a complete clause without a full stop. */
export type DataSwapStep =
  | { readonly action: "wait"; readonly waitsFor: string }
  /** Switch over to the restoring member, so that it has every commit and the current accounts. */
  | { readonly action: "transfer"; readonly from: string }
  /** Allow no primary from now on. */
  | { readonly action: "close" }
  | { readonly action: "requestSwap" }
  /** Give the cluster the new ID (commit.ts). */
  | { readonly action: "commit"; readonly clusterId: string }
  /** Resume with the current data and end the restore. */
  | { readonly action: "abandon"; readonly reason: string }
  /** Resume with the current data and retry later. */
  | { readonly action: "reopen"; readonly reason: string }
  /** Swap the pre-restore data back in, because the member cannot serve the restored data. */
  | { readonly action: "rollBack"; readonly reason: string }
  /** Keep the restored data after all, because the member opened before the rollback had closed it. */
  | { readonly action: "cancelRollback" }
  /** The cluster is serving the swapped data. */
  | { readonly action: "finish" };

/** Kept short because clients are blocked meanwhile. */
const CLOSE_TIMEOUT_MS = 30_000;
const RETRY_DELAY_MS = 60_000;
const REVERT_SWITCHOVER_TIMEOUT_MS = 120_000;
/** A member or a cluster that is unresponsive for this long may be lost. */
export const RESTORE_UNRESPONSIVE_TIMEOUT_MS = 300_000;
/** Allows for crash recovery and an election. A longer outage is not transient. */
const OPEN_TIMEOUT_MS = 600_000;

/** Returns the pre-restore data if the user reverted the restore or it failed. */
export const selectDataToSwapIn = ({ spec, status }: MySQLRestore): InactiveData =>
  spec.conclude === "revert" || status?.swap?.failure !== undefined
    ? INACTIVE_DATA.previous
    : INACTIVE_DATA.restored;

/** Returns the ID of a swap that has begun and is not committed. Meanwhile no member may become the primary. */
export function getPendingClusterId(
  { status }: MySQLRestore,
  clusterId: string | undefined,
): string | undefined {
  const { phase, swap = {} } = status ?? {};
  const isCommitted = swap.committedTime !== undefined || swap.clusterId === clusterId;
  return phase === "Swapping" && !isCommitted ? swap.clusterId : undefined;
}

/** Closes the cluster only when every electable member responds, so that the downtime lasts only seconds. */
export function decideStepBeforeDataSwap(situation: DataSwapInput): DataSwapStep {
  const { restore, instances, members, blockingActivity, now } = situation;
  const { electable } = members;
  const { instance = "", swap } = restore.status ?? {};
  if (blockingActivity !== undefined) return wait(blockingActivity);
  const lastMs = Date.parse(swap?.closedTime ?? "");
  const hasFailed = swap !== undefined && swap.clusterId === undefined;
  if (hasFailed && now.getTime() - lastMs < RETRY_DELAY_MS)
    return wait("one minute before retrying the data swap");
  // Before a revert, a scale-in may have taken the restoring member's vote.
  const participants = instances.filter(
    ({ name }) => name === instance || electable.some((one) => one.name === name),
  );
  const silent = participants.filter(({ member }) => member === undefined);
  if (silent.length > 0)
    return wait(
      `${joinInstanceNames(silent)} to respond, because every instance must acknowledge the data swap`,
    );
  return decideSwitchover(situation, instance);
}

function decideSwitchover(
  { restore, members: { leader, electable }, now }: DataSwapInput,
  instance: string,
): DataSwapStep {
  const canLead =
    leader !== undefined && electable.some(({ name, member }) => name === instance && member?.ready === true);
  const isOverdue =
    now.getTime() - Date.parse(restore.status?.swap?.switchoverTime ?? "") >= REVERT_SWITCHOVER_TIMEOUT_MS;
  // A revert takes the accounts from the last primary, but does not wait for a member that cannot become it.
  if (selectDataToSwapIn(restore) === INACTIVE_DATA.previous && (!canLead || isOverdue))
    return { action: "close" };
  if (leader === undefined) return wait("a primary");
  return leader.name === instance ? { action: "close" } : { action: "transfer", from: leader.name };
}

/** Applies from when the cluster is closed until it serves the swapped data. */
export function decideStepDuringDataSwap(situation: DataSwapInput): DataSwapStep {
  const { restore, clusterId, revokedClusterIds, instances } = situation;
  const { instance = "", swap = {} } = restore.status ?? {};
  const restoringMember = instances.find(({ name }) => name === instance)?.member;
  const pendingId = getPendingClusterId(restore, clusterId);
  if (pendingId === undefined) return decideAfterCommit(situation, restoringMember);
  if (revokedClusterIds.includes(pendingId)) {
    const action = swap.orderedTime === undefined && swap.failure === undefined ? "reopen" : "abandon";
    return { action, reason: `cluster ID ${pendingId} was revoked` };
  }
  if (restoringMember?.clusterId === pendingId) return decideCommit(situation, restoringMember, pendingId);
  if (swap.orderedTime === undefined) return decideWhileClosing(situation, restoringMember);
  // The member may have received the request, so no other member may become the primary until it responds.
  return restoringMember
    ? { action: "requestSwap" }
    : wait(`${instance} to respond after the data swap request. ${ABANDON_ADVICE}`);
}

const ABANDON_ADVICE = "To abandon the swap and resume with the data from before it, delete the MySQLRestore";

function decideWhileClosing(
  { restore, clusterId, members, electionTimeoutMs, now }: DataSwapInput,
  restoringMember: MemberStatus | undefined,
): DataSwapStep {
  // A replica stops its receiver after an election timeout, which it lengthens on a slow network.
  const timeoutMs = Math.max(CLOSE_TIMEOUT_MS, 10 * electionTimeoutMs);
  const { swap = {} } = restore.status ?? {};
  if (
    swap.failure !== undefined &&
    restoringMember?.clusterId === clusterId &&
    mayHaveServed(restoringMember, clusterId)
  )
    return { action: "cancelRollback" };
  const open = members.electable.filter(({ member }) => !hasAcknowledgedClosure(member, swap.clusterId));
  if (open.length === 0) return { action: "requestSwap" };
  const sinceMs = now.getTime() - Date.parse(swap.closedTime ?? "");
  const reason = `${joinInstanceNames(open)} did not stop serving within ${timeoutMs / 1_000} seconds`;
  // A rollback has nothing to reopen, because the restored data cannot be served.
  return swap.failure === undefined && sinceMs > timeoutMs
    ? { action: "reopen", reason }
    : wait(`${joinInstanceNames(open)} to stop serving for the data swap`);
}

/** With the pending ID on its volume, the member cannot reopen without committing or revoking that ID. */
const hasAcknowledgedClosure = (member: MemberStatus | undefined, pendingId: string | undefined): boolean =>
  member?.closed === true && !reportsPrimaryRole(member) && member.pendingClusterId === pendingId;

/** The member has swapped its data. The others keep theirs until mysqld has shown that it can use the new data. */
function decideCommit(situation: DataSwapInput, member: MemberStatus, clusterId: string): DataSwapStep {
  // A swap that an earlier release ordered opens by itself, and its ID is then adopted like that of a recovery.
  if (isWritablePrimary(member)) return wait(`the cluster to adopt the ID of ${member.name}`);
  if (member.mysqld === "running") return { action: "commit", clusterId };
  const reason = describeOpenTimeout(situation, member, situation.restore.status?.swap?.orderedTime);
  return reason === undefined
    ? wait(`${member.name} to start serving: ${member.cause ?? member.phase}. ${ABANDON_ADVICE}`)
    : { action: "abandon", reason };
}

/** A primary commits under the cluster ID before it opens, and a rollback must discard no client's write. */
const mayHaveServed = ({ executed }: MemberStatus, clusterId: string): boolean =>
  executed?.includes(clusterId) !== false;

function decideAfterCommit(situation: DataSwapInput, member: MemberStatus | undefined): DataSwapStep {
  const { restore, members, clusterId } = situation;
  const { instance = "", swap } = restore.status ?? {};
  if (members.leader) return { action: "finish" };
  if (!member)
    return wait(
      `${instance} to start serving: its agent is not responding. The swap is committed. If the volume is lost, delete the MySQLRestore and restore a backup into a new cluster`,
    );
  const reason = mayHaveServed(member, clusterId)
    ? undefined
    : describeOpenTimeout(situation, member, swap?.committedTime);
  return reason === undefined
    ? wait(`${instance} to start serving: ${member.phase}`)
    : { action: "rollBack", reason };
}

function describeOpenTimeout(
  { restore, now }: DataSwapInput,
  { name, phase, cause }: MemberStatus,
  since: string | undefined,
): string | undefined {
  const isOverdue = now.getTime() - Date.parse(since ?? "") >= OPEN_TIMEOUT_MS;
  if (!isOverdue || selectDataToSwapIn(restore) === INACTIVE_DATA.previous) return undefined;
  return `${name} did not start serving the restored data within ${OPEN_TIMEOUT_MS / 60_000} minutes: ${cause ?? phase}`;
}

const wait = (waitsFor: string): DataSwapStep => ({ action: "wait", waitsFor });
