/**
 * The history that a member reports to users: the phases of its last election, its last failover, and the
 * transactions that it discarded. It is derived by comparing the member before and after each event, and the
 * protocol does not depend on it.
 */
import type { FailoverRecord, MemberStatus } from "../../api/wire/memberStatus";
import { leads, type Member } from "./member";

/** The fields of a member that the history uses. */
export type Standing = Pick<
  Member,
  "id" | "epoch" | "leadership" | "stage" | "writers" | "answeredAt" | "cause"
>;

export interface Transition {
  readonly before: Standing;
  readonly after: Standing;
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
  /** When this member last replied to the previous leader, if there was one. */
  readonly lastAnsweredAt?: number;
}

export interface History {
  /** The election that is in progress. */
  readonly race?: Election;
  /** The last known leader other than this member. */
  readonly previousLeader?: string;
  readonly lastFailover?: FailoverRecord;
  /** The time from the last reply to the previous leader until this member opened. */
  readonly outageMs?: number;
  readonly electionsStarted: number;
  readonly electionsWon: number;
  readonly discarded?: MemberStatus["discarded"];
  /** The monotonic time at which this member last stopped being the leader. */
  readonly ledUntil?: number;
}

export const emptyHistory: History = { electionsStarted: 0, electionsWon: 0 };

export function onTransition(history: History, moment: Transition): History {
  const { before, after, now } = moment;
  const known = rememberLeadership(rememberLeader(history, after), moment);
  if (before.stage === after.stage && before.epoch === after.epoch) return known;
  if (after.leadership === "none" || after.leadership === "ending")
    return known.race ? { ...known, race: undefined } : known;
  if (before.leadership === "open") return known;
  const race = known.race ? nextPhase(known.race, after.stage, now) : newElection(before, after.stage, now);
  const counted = {
    ...known,
    race,
    electionsStarted: known.electionsStarted + (known.race ? 0 : 1),
    electionsWon: known.electionsWon + (!leads(before) && leads(after) ? 1 : 0),
  };
  return after.leadership === "open" ? opened(counted, moment) : counted;
}

/** Records transactions that were removed because no leader has them. */
export const onDiscarded = (history: History, discarded: NonNullable<MemberStatus["discarded"]>): History =>
  discarded.gtids === "" ? history : { ...history, discarded };

function rememberLeader(history: History, { id, writers }: Standing): History {
  const leader = writers.find((writer) => writer !== id);
  if (leader === undefined || leader === history.previousLeader) return history;
  return { ...history, previousLeader: leader };
}

function rememberLeadership(history: History, { before, after, now }: Transition): History {
  return leads(before) && !leads(after) ? { ...history, ledUntil: now } : history;
}

function newElection({ answeredAt }: Standing, phase: string, now: number): Election {
  return { startedAt: now, phase, phaseSince: now, phasesMs: {}, lastAnsweredAt: answeredAt };
}

function nextPhase(race: Election, phase: string, now: number): Election {
  if (race.phase === phase) return race;
  const spent = (race.phasesMs[race.phase] ?? 0) + now - race.phaseSince;
  return { ...race, phase, phaseSince: now, phasesMs: { ...race.phasesMs, [race.phase]: round(spent) } };
}

function opened(history: History, { after, now, wall }: Transition): History {
  const race = history.race;
  if (!race) return history;
  const record: FailoverRecord = {
    at: wall,
    term: after.epoch,
    from: history.previousLeader,
    to: after.id,
    reason: reasonWord(history, after),
    phasesMs: { ...race.phasesMs, total: round(now - race.startedAt) },
  };
  const outageMs = race.lastAnsweredAt === undefined ? undefined : round(now - race.lastAnsweredAt);
  return { ...history, race: undefined, lastFailover: record, outageMs };
}

/**
 * If the winner knew no previous leader, either this is the cluster's first epoch or all members were down.
 */
function reasonWord({ previousLeader }: History, { cause, epoch }: Standing): FailoverRecord["reason"] {
  if (cause !== undefined && cause !== "leader-silent") return cause;
  if (previousLeader !== undefined) return "leader-silent";
  return epoch <= 1 ? "bootstrap" : "restart";
}

function round(ms: number): number {
  return Math.round(ms * 10) / 10;
}
