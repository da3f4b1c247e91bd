/**
 * The history that a member reports to users: the phases of its last election, its last failover, and the
 * transactions that it discarded. It is derived by comparing the member before and after each event, and the
 * protocol does not depend on it.
 */
import type { FailoverRecord, MemberStatus } from "../../api/wire/memberStatus";
import { isElectedLeader, type MemberSummary } from "./member";

/** The fields of a member that the history uses. */
export type LeadershipSnapshot = Pick<
  MemberSummary,
  "id" | "epoch" | "leadership" | "stage" | "writers" | "answeredAt" | "cause"
>;

export interface LeadershipTransition {
  readonly before: LeadershipSnapshot;
  readonly after: LeadershipSnapshot;
  /** Monotonic time in milliseconds. */
  readonly now: number;
  /** Wall-clock time in RFC 3339 format. */
  readonly wall: string;
}

interface Election {
  readonly startedAt: number;
  readonly phase: string;
  readonly phaseSince: number;
  readonly phasesMs: Readonly<Record<string, number>>;
}

export interface MemberHistory {
  /** The election that is in progress. */
  readonly race?: Election;
  /** The last known leader other than this member. */
  readonly previousLeader?: string;
  readonly lastFailover?: FailoverRecord;
  /** When this member last replied to a leader or accepted writes itself, in monotonic milliseconds. */
  readonly primarySeenAt?: number;
  readonly lastWritable?: MemberStatus["lastWritable"];
  /** The time from `primarySeenAt` until this member opened. */
  readonly outageMs?: number;
  readonly electionsStarted: number;
  readonly electionsWon: number;
  readonly discarded?: MemberStatus["discarded"];
  /** The monotonic time at which this member last stopped being the leader. */
  readonly ledUntil?: number;
}

export const EMPTY_MEMBER_HISTORY: MemberHistory = { electionsStarted: 0, electionsWon: 0 };

export function recordLeadershipTransition(
  history: MemberHistory,
  transition: LeadershipTransition,
): MemberHistory {
  const { before, after, now } = transition;
  const known = rememberPrimarySeen(
    rememberLeadership(rememberLeader(history, after), transition),
    transition,
  );
  if (before.stage === after.stage && before.epoch === after.epoch) return known;
  if (after.leadership === "none" || after.leadership === "ending")
    return known.race ? { ...known, race: undefined } : known;
  if (before.leadership === "open") return known;
  const election = known.race ? enterPhase(known.race, after.stage, now) : startElection(after.stage, now);
  const counted = {
    ...known,
    race: election,
    electionsStarted: known.electionsStarted + (known.race ? 0 : 1),
    electionsWon: known.electionsWon + (!isElectedLeader(before) && isElectedLeader(after) ? 1 : 0),
  };
  return after.leadership === "open" ? recordFailover(counted, transition) : counted;
}

/** Records transactions that were removed because no leader has them. */
export const recordDiscardedTransactions = (
  history: MemberHistory,
  discarded: NonNullable<MemberStatus["discarded"]>,
): MemberHistory => (discarded.gtids === "" ? history : { ...history, discarded });

function rememberLeader(history: MemberHistory, { id, writers }: LeadershipSnapshot): MemberHistory {
  const leader = writers.find((writer) => writer !== id);
  if (leader === undefined || leader === history.previousLeader) return history;
  return { ...history, previousLeader: leader };
}

function rememberLeadership(
  history: MemberHistory,
  { before, after, now }: LeadershipTransition,
): MemberHistory {
  return isElectedLeader(before) && !isElectedLeader(after) ? { ...history, ledUntil: now } : history;
}

/** The time is kept through failed elections, which are part of the same outage. */
function rememberPrimarySeen(
  history: MemberHistory,
  { before, after, now, wall }: LeadershipTransition,
): MemberHistory {
  if (before.leadership === "open" && after.leadership !== "open")
    return { ...history, primarySeenAt: now, lastWritable: { term: before.epoch, at: wall } };
  const wasFollowing = before.answeredAt !== undefined || before.writers.some((id) => id !== before.id);
  return wasFollowing ? { ...history, primarySeenAt: before.answeredAt } : history;
}

function startElection(phase: string, now: number): Election {
  return { startedAt: now, phase, phaseSince: now, phasesMs: {} };
}

function enterPhase(election: Election, phase: string, now: number): Election {
  if (election.phase === phase) return election;
  const spent = (election.phasesMs[election.phase] ?? 0) + now - election.phaseSince;
  return {
    ...election,
    phase,
    phaseSince: now,
    phasesMs: { ...election.phasesMs, [election.phase]: round(spent) },
  };
}

function recordFailover(history: MemberHistory, { after, now, wall }: LeadershipTransition): MemberHistory {
  const election = history.race;
  if (!election) return history;
  const outageMs = history.primarySeenAt === undefined ? undefined : round(now - history.primarySeenAt);
  const record: FailoverRecord = {
    at: wall,
    term: after.epoch,
    from: history.previousLeader,
    to: after.id,
    reason: getFailoverReason(history, after),
    phasesMs: { ...election.phasesMs, total: round(now - election.startedAt) },
    outageMs,
  };
  return { ...history, race: undefined, lastFailover: record, outageMs };
}

/**
 * If the winner knew no previous leader, either this is the cluster's first epoch or all members were down.
 */
function getFailoverReason(
  { previousLeader }: MemberHistory,
  { cause, epoch }: LeadershipSnapshot,
): FailoverRecord["reason"] {
  if (cause !== undefined && cause !== "leader-silent") return cause;
  if (previousLeader !== undefined) return "leader-silent";
  return epoch <= 1 ? "bootstrap" : "restart";
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10;
}
