/**
 * Determines how long a member waits for its leader before becoming a candidate or voting for another, and
 * what it promises the leader (I7).
 *
 * The lease is based on the followers' promises, never on what the leader assumes their settings to be. A
 * spec change reaches the members at different times, and each member adapts to late heartbeats
 * independently. If machines are starved of CPU or disk for longer than the lease, an election would block
 * writes for a second and gain nothing.
 */
import { electionQuorum } from "../../api/plan/quorum";
import { isVoter, otherVoters, persist, unchanged, votersOf } from "./state";
import type { Heartbeat, HeartbeatHistory, Input, Leader, MemberId, State, Step, Tuning } from "./types";

/**
 * A heartbeat is late if the gap since the same leader's previous one exceeds this fraction of the minimum
 * election timeout.
 */
const LATE = 0.5;
/** A single late heartbeat may be a one-off, such as a paused process or a dropped connection. */
const LATE_HEARTBEATS_MIN = 2;
const WAIT_FACTOR_MAX = 4;
/** The timeout returns to its configured value this long after the last late heartbeat. */
const HOLD_MS = 60_000;

const NO_LATE_HEARTBEATS = { lateHeartbeats: 0, waitFactor: 1, until: -Infinity } as const;

/**
 * Adds a heartbeat that arrived at `now`. A gap longer than the maximum promise is ignored, because it means
 * that this member was paused or isolated.
 */
export function heartbeatHistoryAfter(
  history: HeartbeatHistory | undefined,
  { from: leader, term }: Pick<Heartbeat, "from" | "term">,
  { electionMinMs }: Tuning,
  now: number,
): HeartbeatHistory {
  const { lateHeartbeats, waitFactor, until } =
    history !== undefined && now < history.until ? history : NO_LATE_HEARTBEATS;
  // A gap counts only within one term of one leader. Otherwise another member may have been leader during it.
  const silentMs = history?.leader === leader && history.term === term ? now - history.heardAt : 0;
  if (silentMs <= LATE * electionMinMs || silentMs > WAIT_FACTOR_MAX * electionMinMs)
    return { leader, term, heardAt: now, lateHeartbeats, waitFactor, until };
  const wanted = silentMs <= 2 * LATE * electionMinMs ? 2 : WAIT_FACTOR_MAX;
  return {
    leader,
    term,
    heardAt: now,
    lateHeartbeats: lateHeartbeats + 1,
    waitFactor: Math.max(waitFactor, wanted),
    until: now + HOLD_MS,
  };
}

/**
 * Like `recordHeartbeatArrival`, but ignores late heartbeats while the member's mysqld is starting. Its
 * machine is at its slowest then, and it can neither be a candidate nor vote.
 */
export function heartbeatHistoryOf(
  { heartbeats, mysqld, tuning }: State,
  heartbeat: Heartbeat,
  now: number,
): HeartbeatHistory {
  const felt = heartbeatHistoryAfter(heartbeats, heartbeat, tuning, now);
  const isStarting = mysqld === "starting" || mysqld === "rewinding" || mysqld === "cloning";
  if (!isStarting) return felt;
  const { lateHeartbeats, waitFactor, until } = heartbeats ?? NO_LATE_HEARTBEATS;
  return { ...felt, lateHeartbeats, waitFactor, until };
}

/**
 * Returns 1, 2 or 4. The maximum applies if no other member could be elected without this leader: an election
 * would only interrupt writers, and a machine is at its slowest while a pod is starting.
 */
export function waitFactor({ heartbeats, role }: Pick<State, "heartbeats" | "role">, now: number): number {
  if (role.role === "follower" && role.heard?.needed) return WAIT_FACTOR_MAX;
  return heartbeats !== undefined &&
    now < heartbeats.until &&
    heartbeats.lateHeartbeats >= LATE_HEARTBEATS_MIN
    ? heartbeats.waitFactor
    : 1;
}

/** Returns the upper bound of {@link getEffectiveElectionMinMs}. */
export const longestWaitMs = ({ electionMinMs }: Tuning): number => WAIT_FACTOR_MAX * electionMinMs;

/** Returns the shortest time without a heartbeat after which this member would become a candidate. */
export const patienceMs = (state: State, now: number): number =>
  state.tuning.electionMinMs * waitFactor(state, now);

/**
 * Returns the time until which this member votes for no member but its leader, or -Infinity if it has none.
 */
export const promisedUntil = ({ role }: State): number =>
  role.role === "follower" ? role.answeredAt + role.patienceMs : -Infinity;

/** Returns how much longer the current promise to this leader lasts. */
const owedMs = (state: State, leader: MemberId, now: number): number =>
  state.role.role === "follower" && state.role.leader === leader ? promisedUntil(state) - now : 0;

/**
 * Returns the promise for a heartbeat reply, measured from now. It is no longer than the persisted value,
 * because a restart must not break it, and no shorter than the rest of the previous promise.
 */
export function promiseMs(state: State, leader: MemberId, now: number): number {
  const wanted = patienceMs(state, now);
  const stored = state.durable.patienceMs ?? state.tuning.electionMinMs;
  return Math.max(Math.min(wanted, stored), owedMs(state, leader, now));
}

/**
 * Returns the time until which a promise from before this process started may apply. The leader that it was
 * made to is unknown.
 */
export const earlierPromiseUntil = ({ startedAt, durable: { patienceMs = 0 } }: State): number =>
  startedAt + patienceMs;

/**
 * Persists the promise for future replies. This happens after the current reply is sent, because the disk may
 * be what is slow.
 */
export function storePromise(state: State, { now }: Input): Step {
  const wanted = patienceMs(state, now);
  const owed = Math.max(promisedUntil(state), earlierPromiseUntil(state));
  return owed - now > wanted ? unchanged(state) : persist(state, { patienceMs: wanted });
}

/**
 * Returns the time until which no majority of the current voters can elect another leader, minus the time for
 * fencing.
 */
export function promisedLease(state: State, { peers }: Leader, now: number): number {
  const ends = otherVoters(state).map((id) => peers[id]?.leaseUntil ?? -Infinity);
  // The leader's own vote is bound for as long as the lease lasts. A sole voter grants itself the lease.
  if (isVoter(state)) ends.push(ends.length > 0 ? Infinity : now + state.tuning.leaseMs);
  return ends.sort((a, b) => b - a)[electionQuorum(votersOf(state).length) - 1] ?? -Infinity;
}

/**
 * Checks that the lease depends only on current voters. It may depend on the promise of a voter that was just
 * removed. After one change, every majority still includes a member that is bound, but after two it need not.
 */
export const restsOnPresentVoters = (state: State, role: Leader, now: number): boolean =>
  role.leaseUntil <= promisedLease(state, role, now);

/** Returns the time by which every follower will have become a candidate if this leader stops responding. */
export const lastCandidacyBy = ({ tuning }: State, { peers }: Leader): number => {
  const { electionMinMs, electionMaxMs, leaseMs } = tuning;
  const waits = Object.values(peers).map(
    ({ answeredAt, leaseUntil }) =>
      answeredAt + (leaseUntil + electionMinMs - leaseMs - answeredAt) * (electionMaxMs / electionMinMs),
  );
  return Math.max(-Infinity, ...waits.filter(Number.isFinite));
};

/** Returns the lease expiry that one follower's reply supports: its promise, less the time that fencing takes. */
export function computePromisedLease(
  { rounds }: Leader,
  reply: { readonly round: number; readonly patienceMs: number },
  { electionMinMs, leaseMs }: Tuning,
): number {
  const sentAt = rounds.find(({ round }) => round === reply.round)?.sentAt ?? -Infinity;
  return sentAt + reply.patienceMs - (electionMinMs - leaseMs);
}
