/**
 * Determines whether this member serves clients, and in which role. The probes, the proxies' checks and the
 * status all use these functions (I7, I9).
 */
import type { MemberRole } from "../../../api/wire/memberStatus";
import { isSoleVoter, isVoter } from "../core";
import type { RaftState } from "../core/types";

export interface ServingStateInput {
  readonly state: RaftState;
  /** The agent's monotonic time in milliseconds. */
  readonly now: number;
  /** False from the core's `closeGate` until it publishes a new leadership. */
  readonly gateOpen: boolean;
  /** The configured delay of a delayed replica. It is 0 or absent for other members. */
  readonly delayMs?: number;
  /** mysqld has not caught up since it started. */
  readonly catchingUp?: boolean;
}

/** True only while the lease holds and the primary is open for writes (I7). A sole voter's always holds. */
export function isServingAsPrimary({ state, now, gateOpen }: ServingStateInput): boolean {
  const { role } = state;
  if (!gateOpen || role.role !== "leader" || role.phase !== "open") return false;
  return role.leaseUntil > now || isSoleVoter(state);
}

/**
 * True if the member is following its leader and mysqld accepts reads. Never true for a diverged member (I9).
 */
export function isServingAsReplica(state: RaftState): boolean {
  return isFollowing(state) && state.health.serving;
}

function isFollowing({ role, durable }: RaftState): boolean {
  const done = role.role === "follower" && role.leader !== undefined && role.followStatus === "done";
  return done && durable.errantGtids === "";
}

/**
 * True if the member is fulfilling its role, so that another member may be disrupted. If a lagging member
 * counted as ready, the next drain would block writers until it had received and applied everything.
 */
export function isRaftMemberReady(input: ServingStateInput): boolean {
  const { state, catchingUp = false } = input;
  if (getMemberRole(state) === "witness")
    return state.role.role === "follower" && state.role.leader !== undefined && isVoter(state);
  // A delayed replica is in no Service but still fulfils its role.
  if ((input.delayMs ?? 0) > 0 && isFollowing(state)) return state.health.isApplierStopped !== true;
  return isServingAsPrimary(input) || (isServingAsReplica(state) && !catchingUp);
}

/**
 * Returns the member's role, which is also the pod's label. A candidate and a leader that is not open count
 * as replicas, so that the label changes only once in a failover.
 */
export function getMemberRole(state: RaftState): MemberRole {
  const { durable, role } = state;
  if (state.dataless) return "witness";
  const config = durable.config;
  if (durable.errantGtids !== "" || config === undefined) return "unknown";
  if (role.role === "leader" && role.phase === "open") return "primary";
  if (config.witnesses.includes(durable.memberId)) return "witness";
  return config.voters.includes(durable.memberId) ? "replica" : "learner";
}
