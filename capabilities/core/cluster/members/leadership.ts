/**
 * Determines the primary from the agents' reports. Each elected leader has its own term, and the highest term
 * wins. That rule is implemented only here.
 */
import type { FailoverRecord, MemberStatus } from "../../../../api/wire/memberStatus";
import type { ObservedInstance } from "../instance";

/** The member reports that it is the primary, whether or not it accepts writes. */
export const reportsPrimaryRole = (member: MemberStatus | undefined): boolean => member?.role === "primary";

/** A partitioned primary may briefly continue to report that it accepts writes. */
export const isWritablePrimary = (member: MemberStatus | undefined): boolean =>
  reportsPrimaryRole(member) && member?.ready === true;

/** The real primary, which has the highest term, comes first. */
export const listWritablePrimaries = (statuses: readonly MemberStatus[]): readonly MemberStatus[] =>
  statuses.filter(isWritablePrimary).sort((a, b) => b.term - a.term);

/** Returns 0 before the first election. */
export const getHighestTerm = (statuses: readonly MemberStatus[]): number =>
  Math.max(0, ...statuses.map(({ term }) => term));

/** Returns a phrase such as "in term 3". */
export const formatTermPhrase = ({ term }: MemberStatus): string => `in term ${term}`;

/** Returns a key that changes with every election, even if the same member wins. */
export const getLeadershipKey = (member: MemberStatus): string =>
  `${member.memberId} ${formatTermPhrase(member)}`;

/** Operations store this record, and later pass its term to `wasElectedAfterTerm`. */
export function buildLeadershipRecord({ name, term }: MemberStatus): {
  readonly primary: string;
  readonly term: string;
} {
  return { primary: name, term: String(term) };
}

/** Identifies one instance's time as the primary in the cluster's status. */
interface Tenure {
  readonly instance: string;
  readonly term: number;
}
type Leader = Pick<MemberStatus, "name" | "term">;

export const getTenure = ({ name, term }: Leader): Tenure => ({ instance: name, term });

export const isCurrentTenure = (leader: Leader, { instance, term }: Tenure): boolean =>
  leader.name === instance && leader.term === term;

export const wasElectedAfterTerm = (leader: MemberStatus, recorded: string | undefined): boolean =>
  leader.term > Number(recorded ?? 0);

/** Checks that no other election came between the recorded term and this leader's. */
export const wasElectedInNextTerm = (leader: MemberStatus, recorded: string | undefined): boolean =>
  recorded !== undefined && leader.term === Number(recorded) + 1;

/** Measures from the start of the election until the new primary was writable. */
export const getElectionDurationMs = ({ phasesMs }: FailoverRecord): number =>
  phasesMs["total"] ?? Object.values(phasesMs).reduce((sum, ms) => sum + ms, 0);

/** Returns undefined if the member's last failover record belongs to another term. */
export const getCurrentTermElectionMs = ({ lastFailover, term }: MemberStatus): number | undefined =>
  lastFailover?.term === term ? getElectionDurationMs(lastFailover) : undefined;

/** Falls back to the first instance if none reports having been the primary. */
export function findLastPrimary(instances: readonly ObservedInstance[]): ObservedInstance | undefined {
  const getLastLedTerm = ({ name, member }: ObservedInstance): number =>
    member?.lastFailover?.to === name ? member.lastFailover.term : 0;
  return [...instances].sort((a, b) => getLastLedTerm(b) - getLastLedTerm(a))[0];
}

/** Returns the previous primary's own report of when and why it stopped accepting writes. */
export function findPreviousPrimaryClosing(
  { from, fromTerm, term }: FailoverRecord,
  statuses: readonly MemberStatus[],
): MemberStatus["lastWritable"] {
  const closed = statuses.find(({ name }) => name === from)?.lastWritable;
  return closed && (closed.term === term - 1 || closed.term === fromTerm) ? closed : undefined;
}

/** The old primary may have failed before it could transfer leadership. */
export const describeChangeOfPrimary = ({ lastFailover, term }: MemberStatus): string =>
  lastFailover?.term === term && lastFailover.reason !== "transfer"
    ? `Failed over (${lastFailover.reason})`
    : "Switched over";
