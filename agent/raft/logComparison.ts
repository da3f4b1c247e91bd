/** Compares the members' logs. GTID sets are compared by containment, never by file and position. */
import {
  containsGtid,
  countGtid,
  filterGtid,
  formatGtidSet,
  lastOf,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidText,
} from "../../api/mysql/gtid";
import type { Candidate, Configuration, Durable, LogSummary, State, Term } from "./types";

/**
 * Returns what a member presents in an election: its received set without the known errant GTIDs
 * (protocol.md, Terminology).
 */
export function logSummaryOf(durable: Durable, received: GtidText): LogSummary {
  const own = subtractText(received, durable.quarantined);
  return { lastTerm: lastTermOf(own, durable.clusterId), received: own };
}

/** Builds the fields that pre-vote and vote requests share. */
export function candidacy(
  { durable }: Pick<State, "durable">,
  { term, transfer, cause }: Pick<Candidate, "term" | "transfer" | "cause">,
  standing: LogSummary,
) {
  const { config, ledTerm } = durable;
  return {
    term,
    transfer,
    cause,
    standing,
    configTerm: config?.term ?? 0,
    configVersion: config?.version ?? 0,
    won: ledTerm,
  };
}

/** Returns the term of the highest barrier in the set. Barriers have the GTIDs `<cluster id>:<term>`. */
export function lastTermOf(received: GtidText, clusterId: string): number {
  return clusterId === "" ? 0 : lastOf(parseGtidSet(received), clusterId);
}

/** The number of marker GTIDs reserved for each term. */
const MARKERS_PER_TERM = 1_000_000;

/**
 * Returns the source UUID of marker GTIDs, which is the cluster ID with a different last digit. The core
 * chooses a marker's GTID in advance, so it can see which members have the marker without waiting for its
 * commit. That commit may itself be waiting for the member that is being added.
 */
export function markerSource(clusterId: string): string {
  const last = (parseInt(clusterId.slice(-1), 16) ^ 1).toString(16);
  return clusterId.slice(0, -1) + last;
}

/**
 * Returns the nth marker of a term, counting from 1. No GTID is tried twice, because MySQL skips a known GTID
 * and returns OK.
 */
export const markerOf = (clusterId: string, term: Term, n: number): GtidText =>
  `${markerSource(clusterId)}:${term * MARKERS_PER_TERM + n}`;

/** Returns all marker GTIDs that the leader of the term may use. */
export const markersOf = (clusterId: string, term: Term): GtidText =>
  `${markerSource(clusterId)}:${term * MARKERS_PER_TERM}-${(term + 1) * MARKERS_PER_TERM - 1}`;

/**
 * `a` dominates `b` if it has a higher lastTerm, or the same lastTerm and a set that contains the set of `b`
 * (I11).
 */
export function dominates(a: LogSummary, b: LogSummary): boolean {
  if (a.lastTerm !== b.lastTerm) return a.lastTerm > b.lastTerm;
  return containsText(a.received, b.received);
}

/** Checks whether `a` contains all of `b`. */
export function containsText(a: GtidText, b: GtidText): boolean {
  return a === b || b === "" || containsGtid(parseGtidSet(a), parseGtidSet(b));
}

export function subtractText(a: GtidText, b: GtidText): GtidText {
  return b === "" ? a : formatGtidSet(subtractGtid(parseGtidSet(a), parseGtidSet(b)));
}

/** Checks whether `a` contains all GTIDs in `b` that originate from the given server. */
export function containsOfServer(a: GtidText, b: GtidText, serverUuid: string): boolean {
  const server = serverUuid.toLowerCase();
  const own = filterGtid(parseGtidSet(b), (uuid) => uuid === server);
  return own.size === 0 || containsGtid(parseGtidSet(a), own);
}

export function unionText(a: GtidText, b: GtidText): GtidText {
  return formatGtidSet(unionGtid(parseGtidSet(a), parseGtidSet(b)));
}

/** Checks whether `a` is newer than `b` by (term, version). See Schultz et al., OPODIS 2021. */
export function configNewer(
  a: Pick<Configuration, "term" | "version">,
  b: Pick<Configuration, "term" | "version"> | undefined,
): boolean {
  return b === undefined || a.term > b.term || (a.term === b.term && a.version > b.version);
}

/**
 * Checks whether a crash explains why a member has GTIDs that an elected leader does not. It explains another
 * member's tail that was received but never acknowledged, the barrier of a failed leader, and a former
 * leader's own tail. It does not explain GTIDs from an unknown source, or the member's own GTIDs if it was
 * not the leader, which means that someone wrote to a replica.
 */
export function explained(durable: Durable, errant: GtidText): boolean {
  const ids = [durable.clusterId, ...durable.former].flatMap((id) => [id, markerSource(id)]);
  const others = filterGtid(parseGtidSet(errant), (uuid) => !ids.includes(uuid) && !isMembers(durable, uuid));
  return others.size === 0;
}

function isMembers(durable: Durable, uuid: string): boolean {
  const own = durable.serverUuids.includes(uuid);
  return own ? durable.tail : durable.knownUuids.includes(uuid);
}

/** Counts the transactions in `all` that are not in `held`. */
export const countMissing = (all: GtidText, held: GtidText): number =>
  countGtid(parseGtidSet(subtractText(all, held)));
