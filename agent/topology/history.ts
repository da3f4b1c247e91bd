/**
 * The history that a member reports to users: the phases of its last election, its last failover, and the
 * transactions that it discarded. It is derived by comparing the member before and after each event, and the
 * protocol does not depend on it.
 */
import type { FailoverRecord, MemberStatus } from "../../api/wire/memberStatus";
import { isElectedLeader, type MemberSummary } from "./member";

export type LeadershipSnapshot = Pick<
  MemberSummary,
  | "id"
  | "epoch"
  | "leadership"
  | "stage"
  | "knownLeaders"
  | "lastReplyAt"
  | "promotionCause"
  | "isLeaderOpen"
  | "leaseUntil"
  | "isMysqldDown"
  | "electionCause"
  | "isSwitchingOver"
  | "configuration"
>;

export interface LeadershipTransition {
  readonly before: LeadershipSnapshot;
  readonly after: LeadershipSnapshot;
  /** Monotonic time in milliseconds. */
  readonly now: number;
  /** Wall-clock time in RFC 3339 format. */
  readonly wallClockTime: string;
}

interface Election {
  readonly startedAt: number;
  readonly phase: string;
  readonly phaseSince: number;
  readonly phasesMs: Readonly<Record<string, number>>;
}

type FailoverReason = FailoverRecord["reason"];
type LastWritable = NonNullable<MemberStatus["lastWritable"]>;

/**
 * The last primary that was open, and what has happened since. It is kept through failed elections and
 * leaders that never open, which are part of the same outage.
 */
interface LastPrimary {
  readonly id: string;
  readonly epoch: number;
  /** When it was last known to be open, in monotonic milliseconds. */
  readonly lastOpenAt?: number;
  /** Why it is being replaced. */
  readonly cause?: FailoverReason;
  /** A leader has been elected since, so a later cause describes that leader instead. */
  readonly isReplaced?: boolean;
  /** Writes may have stopped before `lastOpenAt`. */
  readonly isStartUncertain?: boolean;
}

export interface MemberHistory {
  readonly currentElection?: Election;
  /** The last known leader other than this member, whether or not it opened. */
  readonly previousLeader?: string;
  readonly lastFailover?: FailoverRecord;
  readonly lastPrimary?: LastPrimary;
  readonly lastWritable?: LastWritable;
  /** The time from `lastPrimary.lastOpenAt` until this member opened. */
  readonly outageMs?: number;
  readonly electionsStarted: number;
  readonly electionsWon: number;
  readonly discarded?: MemberStatus["discarded"];
  /** The monotonic time at which this member last stopped being the leader. */
  readonly steppedDownAt?: number;
}

export const EMPTY_MEMBER_HISTORY: MemberHistory = { electionsStarted: 0, electionsWon: 0 };

export function recordLeadershipTransition(
  history: MemberHistory,
  transition: LeadershipTransition,
): MemberHistory {
  const { before, after, now } = transition;
  const withLeader = rememberLeader(history, after);
  const known = rememberLastPrimary(rememberLeadership(withLeader, transition), transition);
  if (before.stage === after.stage && before.epoch === after.epoch) return known;
  if (after.leadership === "none" || after.leadership === "ending")
    return known.currentElection ? { ...known, currentElection: undefined } : known;
  if (before.leadership === "open") return known;
  const election = known.currentElection
    ? enterPhase(known.currentElection, after.stage, now)
    : startElection(after.stage, now);
  const counted = {
    ...known,
    currentElection: election,
    electionsStarted: known.electionsStarted + (known.currentElection ? 0 : 1),
    electionsWon: known.electionsWon + (!isElectedLeader(before) && isElectedLeader(after) ? 1 : 0),
  };
  return after.leadership === "open" ? recordFailover(counted, transition) : counted;
}

/** Records transactions that were removed because no leader has them. */
export const recordDiscardedTransactions = (
  history: MemberHistory,
  discarded: NonNullable<MemberStatus["discarded"]>,
): MemberHistory => (discarded.gtids === "" ? history : { ...history, discarded });

function rememberLeader(history: MemberHistory, { id, knownLeaders }: LeadershipSnapshot): MemberHistory {
  const leader = knownLeaders.find((writer) => writer !== id);
  if (leader === undefined || leader === history.previousLeader) return history;
  return { ...history, previousLeader: leader };
}

function rememberLeadership(
  history: MemberHistory,
  { before, after, now }: LeadershipTransition,
): MemberHistory {
  return isElectedLeader(before) && !isElectedLeader(after) ? { ...history, steppedDownAt: now } : history;
}

function rememberLastPrimary(history: MemberHistory, transition: LeadershipTransition): MemberHistory {
  const { before, after } = transition;
  if (before.leadership === "open")
    return after.leadership === "open" ? history : rememberOwnClosing(history, transition);
  const leader = after.knownLeaders.find((id) => id !== after.id);
  if (leader !== undefined && after.isLeaderOpen !== false)
    return { ...history, lastPrimary: { id: leader, epoch: after.epoch, lastOpenAt: after.lastReplyAt } };
  const { lastPrimary } = history;
  return lastPrimary ? { ...history, lastPrimary: trackReplacement(lastPrimary, after) } : history;
}

/** A primary serves no clients after its lease has expired, even if it steps down only later. */
function rememberOwnClosing(history: MemberHistory, transition: LeadershipTransition): MemberHistory {
  const { before, now, wallClockTime } = transition;
  const lastOpenAt = Math.min(now, before.leaseUntil ?? now);
  const at = new Date(Date.parse(wallClockTime) - (now - lastOpenAt)).toISOString();
  const cause = getClosingCause(transition);
  // Commits already wait for acknowledgements while the lease is running out.
  const isStartUncertain = cause === "leader-silent";
  return {
    ...history,
    lastPrimary: { id: before.id, epoch: before.epoch, lastOpenAt, cause, isStartUncertain },
    lastWritable: { term: before.epoch, at, cause },
  };
}

/** The other members cannot tell a stall from silence if the primary's request to take over is lost. */
function getClosingCause({ before, after, now }: LeadershipTransition): LastWritable["cause"] {
  if (before.leaseUntil === undefined) return undefined;
  if (before.leaseUntil <= now) return "leader-silent";
  if (after.leadership === "ending" || before.isSwitchingOver === true) return undefined;
  if (after.isMysqldDown === true) return "mysqld-died";
  return after.epoch > before.epoch ? "leader-silent" : "stalled";
}

function trackReplacement(primary: LastPrimary, member: LeadershipSnapshot): LastPrimary {
  const cause = isCauseFinal(primary) ? primary.cause : (member.electionCause ?? primary.cause);
  const hasSuccessor = member.knownLeaders.length > 0 && member.epoch > primary.epoch;
  if (primary.isReplaced === true || !hasSuccessor) return { ...primary, cause };
  // A member that missed the first election does not know whether the primary had stalled.
  const isStartUncertain = primary.isStartUncertain === true || cause === undefined;
  return { ...primary, cause, isReplaced: true, isStartUncertain };
}

/**
 * The first failure explains the outage. Silence is only assumed until a leader is elected, and a switchover
 * that runs into a failure is reported as that failure.
 */
const isCauseFinal = ({ cause, isReplaced }: LastPrimary): boolean =>
  cause === "stalled" || cause === "mysqld-died" || (cause === "leader-silent" && isReplaced === true);

function startElection(phase: string, now: number): Election {
  return { startedAt: now, phase, phaseSince: now, phasesMs: {} };
}

function enterPhase(election: Election, phase: string, now: number): Election {
  if (election.phase === phase) return election;
  const spent = (election.phasesMs[election.phase] ?? 0) + now - election.phaseSince;
  const phasesMs = { ...election.phasesMs, [election.phase]: round(spent) };
  return { ...election, phase, phaseSince: now, phasesMs };
}

function recordFailover(
  history: MemberHistory,
  { after, now, wallClockTime }: LeadershipTransition,
): MemberHistory {
  const election = history.currentElection;
  if (!election) return history;
  const { lastPrimary } = history;
  const outageMs = lastPrimary?.lastOpenAt === undefined ? undefined : round(now - lastPrimary.lastOpenAt);
  const reason = getFailoverReason(history, after);
  const previous = reason === "restart" ? undefined : lastPrimary;
  const record: FailoverRecord = {
    at: wallClockTime,
    term: after.epoch,
    from: previous?.id,
    fromTerm: previous?.epoch,
    to: after.id,
    reason,
    phasesMs: { ...election.phasesMs, total: round(now - election.startedAt) },
    outageMs,
    outageIsMinimum: (outageMs !== undefined && lastPrimary?.isStartUncertain) || undefined,
  };
  return { ...history, currentElection: undefined, lastFailover: record, outageMs };
}

/**
 * If the winner knew no previous leader, either this is the cluster's first epoch or all members were down.
 * With one or two voters, a primary also has to be re-elected after any voter has restarted.
 */
function getFailoverReason(
  { previousLeader, lastPrimary }: MemberHistory,
  winner: LeadershipSnapshot,
): FailoverReason {
  const voters = winner.configuration?.voters.length ?? 0;
  const cause = voters === 1 ? winner.promotionCause : (lastPrimary?.cause ?? winner.promotionCause);
  if (cause !== undefined && cause !== "leader-silent") return cause;
  if (previousLeader !== undefined || (voters > 2 && lastPrimary?.isStartUncertain === true))
    return "leader-silent";
  return winner.epoch <= 1 ? "bootstrap" : "restart";
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10;
}
