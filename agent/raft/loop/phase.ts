/** Describes to users what the member is doing or waiting for. Every state has exactly one description. */
import { getInstanceName } from "../../../api/kinds/names";
import { formatCount } from "../../../utils/formatCount";
import { describeConfigChangeWait } from "../core";
import { findLastBarrierTerm } from "../core/logComparison";
import type { CandidateRole, FollowerRole, LeaderRole, RaftState } from "../core/types";
import type { ActiveWriteThrottle } from "./catchUp";

export interface MemberPhaseDetails {
  /** The replication lag from mysqld's snapshot. */
  readonly lagMs?: number;
  readonly lagCause?: string;
  /** The configured delay of a delayed replica. */
  readonly delayMs?: number;
  /** mysqld has not caught up since it started. */
  readonly catchingUp?: boolean;
  /** mysqld is rejecting clients. */
  readonly offline?: boolean;
  /** MySQL's error, if the receiver or applier is not running. */
  readonly replicationError?: string;
  /** On a primary: its lease has expired, and it is trying to renew it. */
  readonly isLeaseExpired?: boolean;
  /** On a primary: clients cannot write, as in a replica cluster. */
  readonly isReadOnly?: boolean;
  /** On a healthy primary: since when (RFC 3339) all writers have been waiting, and for what. */
  readonly writesBlocked?: { readonly since: string; readonly by: string };
  /** On a primary: the replicas that writes are throttled for. */
  readonly writeThrottle?: ActiveWriteThrottle;
  /** On a primary whose pod is being evicted: how long it keeps serving. */
  readonly drainDelayMs?: number;
  /** Describes the clients that are rejected because no connection is free. */
  readonly connectionLimitMessage?: string;
}

/** MySQL's errors are truncated, because the rest quotes the statement from the binary log. */
const MAX_ERROR_LENGTH = 400;

/** Returns the MySQL error that prevents the member from serving, if there is one. */
export function getStartOrPromotionError({
  mysqld,
  startError,
  promotionFailures,
}: RaftState): string | undefined {
  if (startError !== undefined && mysqld !== "running") return startError.slice(0, MAX_ERROR_LENGTH);
  return (
    promotionFailures &&
    `was elected primary but failed to open for writes: ${promotionFailures.reason.slice(0, MAX_ERROR_LENGTH)}`
  );
}

export function describeRaftPhase(state: RaftState, details: MemberPhaseDetails = {}): string {
  const { durable, role } = state;
  if (role.role === "leader")
    return `${describeLeader(state, role, details)}${describeRejectedClients(details)}`;
  if (state.shuttingDown) return "shutting down";
  if (durable.errantGtids !== "")
    return `diverged: has errant transactions ${durable.errantGtids}; rejecting clients until it is rebuilt${describeRebuildPolicy(state)}`;
  if (durable.config === undefined) return describeJoining(state);
  const mysqld = describeMysqld(state);
  if (mysqld !== undefined) return mysqld;
  if (role.role !== "follower") return describeCandidate(state, role);
  return describeFollower(state, role, details);
}

const describeRejectedClients = ({ connectionLimitMessage }: MemberPhaseDetails): string =>
  connectionLimitMessage === undefined ? "" : `; ${connectionLimitMessage}`;

const describeRebuildPolicy = ({ intent }: RaftState): string =>
  intent?.rebuildDiverged === true ? ", which is attempted once per hour (failover.onDivergence)" : "";

function describeLeader(
  state: RaftState,
  role: LeaderRole,
  { writesBlocked, writeThrottle, drainDelayMs, isLeaseExpired, isReadOnly }: MemberPhaseDetails,
): string {
  const term = state.durable.term;
  const k = state.durable.config?.k ?? 0;
  const replicas = formatCount(k, "replica");
  switch (role.phase) {
    case "draining":
      return `elected in term ${term}; applying its relay log`;
    case "arming":
      return `elected in term ${term}; enabling semi-synchronous replication`;
    case "gathering":
      return `elected in term ${term}; waiting for ${replicas} to connect`;
    case "barrier":
      return `elected in term ${term}; waiting for ${replicas} to acknowledge its first transaction`;
    case "leasing":
      return `elected in term ${term}; waiting for a majority to confirm its lease`;
    case "opening":
      return `elected in term ${term}; opening to clients`;
    case "open":
      if (isLeaseExpired)
        return `primary in term ${term}, but clients are paused because its lease has expired; waiting for a majority to renew it`;
      return `primary in term ${term}, ${isReadOnly ? "read-only" : "open for writes"}${describeChange(role)}${describeBlockedWrites(writesBlocked)}${describeThrottle(writeThrottle)}${describeEviction(drainDelayMs)}`;
    case "quiescing":
      return `switching over${role.transferTo ? ` to ${role.transferTo}` : ""} in term ${term}; waiting for pending commits to finish`;
  }
}

const describeBlockedWrites = (blocked: MemberPhaseDetails["writesBlocked"]): string =>
  blocked === undefined ? "" : `; since ${blocked.since}, writes have been waiting for ${blocked.by}`;

const describeThrottle = (catchUp: MemberPhaseDetails["writeThrottle"]): string =>
  catchUp === undefined
    ? ""
    : `; delaying commits by ${Math.ceil(catchUp.delayMs)} ms so that ${catchUp.instances.join(", ")} can catch up (failover.catchUpDelay)`;

const describeEviction = (ms: number | undefined): string =>
  ms === undefined
    ? ""
    : `; the pod is being evicted, and the switchover is delayed by ${ms / 1_000} s (failover.drainDelay)`;

function describeChange({ change }: LeaderRole): string {
  if (change === undefined) return "";
  const name = getInstanceName(change.member);
  const descriptions = {
    add: `adding voter ${name}`,
    remove: `removing voter ${name}`,
    enableSemiSync: "enabling semi-synchronous replication",
  };
  return `; ${descriptions[change.kind]}: waiting for ${describeConfigChangeWait(change)}`;
}

function describeJoining(state: RaftState): string {
  const { intent, hellos, mysqld, durable, dataless } = state;
  const witness = dataless ? "witness; " : "";
  if (intent === undefined) return `${witness}waiting for the initial configuration from the controller`;
  if (intent.initialised) return `${witness}waiting for the primary to add this member to the cluster`;
  if (mysqld !== "running" && !dataless) {
    const cause = getStartOrPromotionError(state);
    return cause === undefined ? "preparing the data directory and starting mysqld" : `${cause}; retrying`;
  }
  const self = getInstanceName(durable.memberId);
  if (state.restored === true)
    return findLastBarrierTerm(state.received, intent.clusterId) > 0
      ? "the restored backup has the same cluster ID as this cluster; waiting for a new cluster ID"
      : "forming the new cluster from the restored backup";
  if (intent.restored === true && intent.members.find(({ role }) => role === "voter")?.name === self)
    return "waiting for the cluster's initial backup to be restored onto this volume";
  const missing = intent.members
    .filter(({ name, role }) => role !== "learner" && name !== self && hellos[name]?.empty !== true)
    .map(({ name }) => name);
  if (missing.length === 0) return `${witness}forming the new cluster`;
  return `${witness}waiting for ${missing.join(", ")} to form the new cluster`;
}

function describeDataLoss({ intent }: RaftState): string {
  const learners = intent?.members.filter(({ role }) => role === "learner") ?? [];
  const names = learners.map(({ name }) => name).join(", ");
  const other = names === "" ? "" : ` (a read replica may have one: back up ${names} first)`;
  return `the data directory is missing or empty, and no other voter has a copy${other}; unavailable until you put the data back`;
}

const describeUnusableData = ({ durable }: RaftState): string =>
  durable.recoverable === true
    ? "lost power; waiting for a primary against which to verify its data"
    : "the data is unusable; waiting for a primary to clone from";

function describeMysqld(state: RaftState): string | undefined {
  if (state.dataLost) return describeDataLoss(state);
  if (state.startError !== undefined && (state.mysqld === "starting" || state.mysqld === "down"))
    return `${getStartOrPromotionError(state)}; retrying`;
  switch (state.mysqld) {
    case "cloning":
      return "cloning data from another member";
    case "recovering":
      return "recovering its data after a power loss";
    case "rewinding":
      return "discarding transactions that are not on the new primary before starting mysqld";
    case "starting":
      return "starting mysqld";
    case "down":
      if (state.durable.cloning) return describeUnusableData(state);
      if (state.deadlines.leaderWait !== undefined)
        return "was primary when mysqld stopped; mysqld will start once a new primary makes contact or a majority confirms that there is none";
      return isWitness(state) ? undefined : "mysqld is down and about to be started";
    case "running":
      return undefined;
  }
}

function describeCandidate(state: RaftState, role: CandidateRole): string {
  const { durable } = state;
  const needed = Math.floor((durable.config?.voters.length ?? 1) / 2) + 1;
  const votes = `${role.votes.length} of ${formatCount(needed, "vote")}`;
  if (role.role === "preCandidate")
    return `no primary is reachable; checking whether it could be elected in term ${role.term} (${votes})${describeFailedPromotion(state)}`;
  return `requesting votes to become primary in term ${role.term} (${votes})${describeFailedPromotion(state)}`;
}

const describeFailedPromotion = (state: RaftState): string =>
  state.promotionFailures === undefined ? "" : `; ${getStartOrPromotionError(state)}`;

function describeFollower(state: RaftState, role: FollowerRole, details: MemberPhaseDetails): string {
  const { durable, pendingVote } = state;
  if (pendingVote)
    return `handling a vote request from ${getInstanceName(pendingVote.request.from)} in term ${pendingVote.request.term}`;
  if (role.leader === undefined) return describeLeaderless(state);
  const leader = getInstanceName(role.leader);
  if (isWitness(state)) return `witness; connected to ${leader}, the primary in term ${durable.term}`;
  if (role.followStatus === "requested") return `pointing replication to ${leader}`;
  if (role.followStatus === "no") return `waiting to start replication from ${leader}`;
  if (state.isCorrupt === true)
    return `its data is corrupt; replicating from ${leader} and voting, but rejecting clients`;
  return describeReplica(leader, durable.abstain, details);
}

function describeReplica(leader: string, isAbstaining: boolean, details: MemberPhaseDetails): string {
  const { lagMs, lagCause, delayMs = 0, replicationError } = details;
  if (replicationError !== undefined)
    return `replication from ${leader} failed and is being retried: ${replicationError.slice(0, MAX_ERROR_LENGTH)}`;
  if (delayMs > 0)
    return `replicating from ${leader} with a configured delay of ${(delayMs / 1000).toFixed(0)} s`;
  const lag = lagMs === undefined || lagMs < 1000 ? "" : `, ${(lagMs / 1000).toFixed(1)} s behind`;
  const abstains = isAbstaining ? "; cannot be elected until it has caught up" : "";
  const causeText = lagCause === undefined ? "" : `; ${lagCause}`;
  return `replicating from ${leader}${lag}${causeText}${describeReadiness(details)}${abstains}${describeRejectedClients(details)}`;
}

function describeReadiness({ catchingUp, offline }: MemberPhaseDetails): string {
  if (catchingUp) return "; will be ready once it has caught up";
  return offline ? "; will be ready once writers are no longer routed here" : "";
}

function describeLeaderless(state: RaftState): string {
  const { durable, intent } = state;
  if (intent?.isSwapPending === true) return "the cluster has no primary while a MySQLRestore swaps its data";
  if (intent?.stopped === true)
    return "the cluster is stopped and has no primary; waiting for the pod to terminate";
  if (state.health.isApplierStopped === true)
    return "no primary is reachable; cannot be elected because its replication applier has stopped";
  return durable.abstain
    ? "no primary is reachable; cannot be elected until it has caught up"
    : `no primary is reachable yet${describeFailedPromotion(state)}`;
}

function isWitness({ durable, dataless }: RaftState): boolean {
  return dataless || (durable.config?.witnesses.includes(durable.memberId) ?? false);
}
