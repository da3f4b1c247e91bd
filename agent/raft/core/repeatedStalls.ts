/**
 * Gives each member a budget for stalls, so that a primary cannot ride out one after another indefinitely
 * (protocol.md, Repeated stalls). These rules only start an ordinary leadership transfer, so no invariant
 * depends on them.
 */
import { STALL_TOLERANCE_MS } from "../../../api/wire/raft";
import type { LeaderRole, PeerProgress, RaftState } from "./types";

/** A single stall uses at most STALL_TOLERANCE_MS, so it never exhausts the budget. */
const STALL_BUDGET_MS = 5_000;
/** An idle follower polls mysqld every 400 ms, which is longer than the shortest lease. */
const MAX_NORMAL_GAP_MS = 500;
/** Each second without a stall restores this fraction of a second. */
const REFILL_RATIO = 0.25;
/** A member that has used more than this would not do much better as the primary. */
const MAX_STEADY_MS = STALL_BUDGET_MS / 4;
/** A leader that runs this long without a stall does not share its predecessor's problem. */
const CALM_PERIOD_MS = 30_000;
/** A leader that stalls just as its predecessor did keeps the role for this long. */
const SHARED_STALLS_HOLD_MS = 600_000;

const getStalledMs = ({ stalls }: RaftState, now: number): number =>
  stalls === undefined ? 0 : Math.max(0, stalls.usedMs - Math.max(0, now - stalls.at) * REFILL_RATIO);

/**
 * Records the end of a period without progress. The part beyond the configured lease is a stall, even if longer
 * promises kept the actual lease alive.
 */
function recordGap(state: RaftState, since: number | undefined, now: number): RaftState {
  const stalledFrom = (since ?? now) + Math.max(state.tuning.leaseMs, MAX_NORMAL_GAP_MS);
  if (now <= stalledFrom) return state;
  const usedMs = getStalledMs(state, stalledFrom) + Math.min(now - stalledFrom, STALL_TOLERANCE_MS);
  return { ...state, stalls: { usedMs: Math.min(usedMs, 2 * STALL_BUDGET_MS), at: now } };
}

/** A follower measures the gaps between its polls of mysqld, which do not depend on the leader. */
export const recordFollowerPoll = (state: RaftState, now: number): RaftState =>
  state.role.role === "leader" ? state : recordGap(state, state.observedAt, now);

export const reportStalledMs = (state: RaftState): number | undefined =>
  Math.round(getStalledMs(state, state.observedAt ?? 0)) || undefined;

/** A leader measures the gaps between lease renewals. `before` is its role before this renewal. */
export function recordLeaseRenewal(state: RaftState, before: LeaderRole, now: number): RaftState {
  const { role, stalls, suspendedMs = 0 } = state;
  if (role.role !== "leader" || role.phase !== "open") return state;
  let next = recordGap(state, before.leaseRenewedAt, now);
  if (before.leaseUntil < now) next = { ...next, suspendedMs: suspendedMs + now - before.leaseUntil };
  const wasCalm = now - (stalls?.at ?? role.electedAt) >= CALM_PERIOD_MS;
  return wasCalm && role.mayShareStalls === true
    ? { ...next, role: { ...role, mayShareStalls: undefined } }
    : next;
}

export function shouldYieldLeadership(state: RaftState, role: LeaderRole, now: number): boolean {
  if (!state.tuning.autoFailover || getStalledMs(state, now) < STALL_BUDGET_MS) return false;
  return role.mayShareStalls !== true || now - role.electedAt >= SHARED_STALLS_HOLD_MS;
}

export const isSteadyPeer = ({ stalledMs = 0 }: PeerProgress): boolean => stalledMs <= MAX_STEADY_MS;

/** Checks whether the peer would hand the role straight back to this member. */
export const isPeerStallingAlone = (
  state: RaftState,
  { stalledMs = 0 }: PeerProgress,
  now: number,
): boolean => stalledMs >= STALL_BUDGET_MS && getStalledMs(state, now) <= MAX_STEADY_MS;
