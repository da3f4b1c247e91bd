/**
 * Determines how long a member waits for its leader before becoming a candidate or voting for another, and
 * what it promises the leader (I7).
 *
 * The lease is based on the followers' promises, never on what the leader assumes their settings to be. A
 * spec change reaches the members at different times, and each member adapts to late heartbeats
 * independently. If machines are starved of CPU or disk for longer than the lease, an election would block
 * writes for a second and gain nothing.
 */
import { computeElectionQuorum } from "../../../api/plan/quorum";
import { STALL_TOLERANCE_MS } from "../../../api/wire/raft";
import { isVoter, listOtherVoters, persistState, withoutActions, listVoters } from "./state";
import type {
  HeartbeatMessage,
  HeartbeatHistory,
  RaftStepInput,
  LeaderRole,
  MemberId,
  RaftState,
  RaftStepResult,
  ElectionTuning,
} from "./types";

/**
 * A heartbeat is late if the gap since the same leader's previous one exceeds this fraction of the minimum
 * election timeout.
 */
const LATE_GAP_RATIO = 0.5;
/** A single late heartbeat may be a one-off, such as a paused process or a dropped connection. */
const MIN_LATE_HEARTBEATS = 2;
export const MAX_TIMEOUT_MULTIPLIER = 4;
/** The timeout returns to its configured value this long after the last late heartbeat. */
const LATE_HEARTBEAT_WINDOW_MS = 60_000;

const NO_LATE_HEARTBEATS = { lateHeartbeats: 0, timeoutMultiplier: 1, expiresAt: -Infinity } as const;

/**
 * Adds a heartbeat that arrived at `now`. A gap longer than the maximum promise is ignored, because it means
 * that this member was paused or isolated.
 */
export function recordHeartbeatArrival(
  history: HeartbeatHistory | undefined,
  { from: leader, term }: Pick<HeartbeatMessage, "from" | "term">,
  { electionMinMs }: ElectionTuning,
  now: number,
): HeartbeatHistory {
  const { lateHeartbeats, timeoutMultiplier, expiresAt } =
    history !== undefined && now < history.expiresAt ? history : NO_LATE_HEARTBEATS;
  // A gap counts only within one term of one leader. Otherwise another member may have been leader during it.
  const gapMs = history?.leader === leader && history.term === term ? now - history.lastHeartbeatAt : 0;
  if (gapMs <= LATE_GAP_RATIO * electionMinMs || gapMs > MAX_TIMEOUT_MULTIPLIER * electionMinMs)
    return { leader, term, lastHeartbeatAt: now, lateHeartbeats, timeoutMultiplier, expiresAt };
  const requiredFactor = gapMs <= 2 * LATE_GAP_RATIO * electionMinMs ? 2 : MAX_TIMEOUT_MULTIPLIER;
  return {
    leader,
    term,
    lastHeartbeatAt: now,
    lateHeartbeats: lateHeartbeats + 1,
    timeoutMultiplier: Math.max(timeoutMultiplier, requiredFactor),
    expiresAt: now + LATE_HEARTBEAT_WINDOW_MS,
  };
}

/**
 * Like `recordHeartbeatArrival`, but ignores late heartbeats while the member's mysqld is starting. Its
 * machine is at its slowest then, and it can neither be a candidate nor vote. It also ignores a stall that was
 * ridden out, which would otherwise slow down the detection of a lost node for a minute.
 */
export function updateHeartbeatHistory(
  state: RaftState,
  heartbeat: HeartbeatMessage,
  now: number,
): HeartbeatHistory {
  const { heartbeats, mysqld, tuning } = state;
  const updated = recordHeartbeatArrival(heartbeats, heartbeat, tuning, now);
  const wasRiddenOut = heartbeat.canSuspend === true && now > getVotePromiseExpiry(state);
  const isStarting = mysqld !== "down" && mysqld !== "running";
  if (!isStarting && !wasRiddenOut) return updated;
  const { lateHeartbeats, timeoutMultiplier, expiresAt } = heartbeats ?? NO_LATE_HEARTBEATS;
  return { ...updated, lateHeartbeats, timeoutMultiplier, expiresAt };
}

/**
 * Returns 1, 2 or 4. The maximum applies if the leader asks for it, because an election would only interrupt
 * writers (protocol.md, Lease).
 */
export function getElectionTimeoutMultiplier(
  { heartbeats, role }: Pick<RaftState, "heartbeats" | "role">,
  now: number,
): number {
  if (role.role === "follower" && role.lastHeartbeat?.needed) return MAX_TIMEOUT_MULTIPLIER;
  return heartbeats !== undefined &&
    now < heartbeats.expiresAt &&
    heartbeats.lateHeartbeats >= MIN_LATE_HEARTBEATS
    ? heartbeats.timeoutMultiplier
    : 1;
}

/** Returns the upper bound of {@link getEffectiveElectionMinMs}. */
export const getMaxVotePromiseMs = ({ electionMinMs }: ElectionTuning): number =>
  MAX_TIMEOUT_MULTIPLIER * electionMinMs;

/** Returns the shortest time without a heartbeat after which this member would become a candidate. */
export const getEffectiveElectionMinMs = (state: RaftState, now: number): number =>
  state.tuning.electionMinMs * getElectionTimeoutMultiplier(state, now);

/**
 * Returns the time until which this member votes for no member but its leader, or -Infinity if it has none.
 */
export const getVotePromiseExpiry = ({ role }: RaftState): number =>
  role.role === "follower" ? role.lastReplyAt + role.votePromiseMs : -Infinity;

/** Returns how much longer the current promise to this leader lasts. */
const getRemainingPromiseMs = (state: RaftState, leader: MemberId, now: number): number =>
  state.role.role === "follower" && state.role.leader === leader ? getVotePromiseExpiry(state) - now : 0;

/**
 * Returns the promise for a heartbeat reply, measured from now. It is no longer than the persisted value,
 * because a restart must not break it, and no shorter than the rest of the previous promise.
 */
export function computeVotePromiseMs(state: RaftState, leader: MemberId, now: number): number {
  const desiredMs = getEffectiveElectionMinMs(state, now);
  const stored = state.durable.votePromiseMs ?? state.tuning.electionMinMs;
  return Math.max(Math.min(desiredMs, stored), getRemainingPromiseMs(state, leader, now));
}

/**
 * Returns the time until which a promise from before this process started may apply. The leader that it was
 * made to is unknown.
 */
export const getPreRestartPromiseExpiry = ({
  startedAt,
  durable: { votePromiseMs = 0 },
}: RaftState): number => startedAt + votePromiseMs;

/**
 * Persists the promise for future replies. This happens after the current reply is sent, because the disk may
 * be what is slow.
 */
export function persistVotePromise(state: RaftState, { now }: RaftStepInput): RaftStepResult {
  const desiredMs = getEffectiveElectionMinMs(state, now);
  const boundUntil = Math.max(getVotePromiseExpiry(state), getPreRestartPromiseExpiry(state));
  return boundUntil - now > desiredMs
    ? withoutActions(state)
    : persistState(state, { votePromiseMs: desiredMs });
}

/**
 * Returns the time until which no majority of the current voters can elect another leader, minus the time for
 * fencing.
 */
export function computeLeaseFromPromises(state: RaftState, { peers }: LeaderRole, now: number): number {
  const ends = listOtherVoters(state).map((id) => peers[id]?.leaseUntil ?? -Infinity);
  // The leader's own vote is bound for as long as the lease lasts. A sole voter grants itself the lease.
  if (isVoter(state)) ends.push(ends.length > 0 ? Infinity : now + state.tuning.leaseMs);
  return ends.sort((a, b) => b - a)[computeElectionQuorum(listVoters(state).length) - 1] ?? -Infinity;
}

/** Checks whether this leader would suspend mysqld, instead of stepping down, if its lease expired. */
export const canRideOutStall = ({ phase }: LeaderRole): boolean => phase === "opening" || phase === "open";

/**
 * Returns the time until which the leader has its lease or may still renew it. The attempts end at a fixed
 * time, because heartbeats across a one-way partition would otherwise prevent every election.
 */
export function getResumeDeadline(state: RaftState, role: LeaderRole): number {
  const { leaseUntil, leaseRenewedAt = -Infinity } = role;
  return canRideOutStall(role) ? Math.max(leaseUntil, leaseRenewedAt + STALL_TOLERANCE_MS) : leaseUntil;
}

/**
 * Checks that the lease depends only on current voters. It may depend on the promise of a voter that was just
 * removed. After one change, every majority still includes a member that is bound, but after two it need not.
 */
export const isLeaseBackedByCurrentVoters = (state: RaftState, role: LeaderRole, now: number): boolean =>
  role.leaseUntil <= computeLeaseFromPromises(state, role, now);

/** Returns the time by which every follower will have become a candidate if this leader stops responding. */
export const computeLatestFollowerTimeout = ({ tuning }: RaftState, { peers }: LeaderRole): number => {
  const { electionMinMs, electionMaxMs, leaseMs } = tuning;
  const waits = Object.values(peers).map(
    ({ lastReplyAt, leaseUntil }) =>
      lastReplyAt + (leaseUntil + electionMinMs - leaseMs - lastReplyAt) * (electionMaxMs / electionMinMs),
  );
  return Math.max(-Infinity, ...waits.filter(Number.isFinite));
};

/** Returns the lease expiry that one follower's reply supports: its promise, less the time that fencing takes. */
export function computePromisedLease(
  { rounds }: LeaderRole,
  reply: { readonly round: number; readonly patienceMs: number },
  { electionMinMs, leaseMs }: ElectionTuning,
): number {
  const sentAt = rounds.find(({ round }) => round === reply.round)?.sentAt ?? -Infinity;
  return sentAt + reply.patienceMs - (electionMinMs - leaseMs);
}
