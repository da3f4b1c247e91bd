/**
 * Decides whether a cluster without a primary needs a manual recovery, and what a survivor would give up
 * (protocol.md, Quorum loss). The agents and the controller share these decisions. Pure.
 */
import { getInstanceName } from "../kinds/names";
import { containsGtidSet, formatGtidSet, parseGtidSet, subtractGtidSet, type GtidSet } from "../mysql/gtid";
import type { MemberStatus } from "../wire/memberStatus";
import type { QuorumRecoveryPlan, RecoveryRejectionCode } from "../wire/recovery";
import { assessMemberReport } from "./memberAssessment";
import { computeElectionQuorum } from "./quorum";

export interface Electorate {
  /** Member IDs. */
  readonly voters: readonly string[];
  /** The reports of the responding members of this cluster. */
  readonly statuses: readonly MemberStatus[];
  /** A group restarts only once every member has reported its transactions. */
  readonly needsAllMembers: boolean;
}

/** The transactions that count in an election. */
const getVotingGtids = ({ received = "", errant, harmless = "" }: MemberStatus): GtidSet =>
  [errant, harmless].map(parseGtidSet).reduce(subtractGtidSet, parseGtidSet(received));

const isAhead = (one: MemberStatus, other: MemberStatus): boolean =>
  !containsGtidSet(getVotingGtids(other), getVotingGtids(one));

/** The member has a complete copy, and can apply everything that it has received. */
export const canSurvive = (member: MemberStatus): boolean =>
  member.role !== "witness" &&
  (member.waitsForOthers === true ||
    (member.mysqld === "running" &&
      ["Healthy", "CatchingUp", "Corrupt"].includes(assessMemberReport(member).state)));

/** The member votes, or will once mysqld has started. One that has lost its data waits for a primary. */
function willVote(member: MemberStatus): boolean {
  const { role, mysqld, cause, abstains } = member;
  if (["Fenced", "Full", "Cloning"].includes(assessMemberReport(member).state)) return false;
  return role === "witness" || mysqld === "running" || (cause === undefined && !abstains);
}

const willStand = (member: MemberStatus): boolean =>
  member.role !== "witness" &&
  !member.abstains &&
  ["Healthy", "Starting", "Corrupt"].includes(assessMemberReport(member).state);

/** True during an ordinary election or restart. */
export function canElectPrimary({ voters, statuses, needsAllMembers }: Electorate): boolean {
  const voting = statuses.filter((one) => voters.includes(one.memberId) && willVote(one));
  const needed = needsAllMembers ? voters.length : computeElectionQuorum(voters.length);
  // The most advanced candidate gets the votes of the other candidates.
  const acceptsBest = (one: MemberStatus): boolean => one.role === "witness" || willStand(one);
  // An abstaining member votes only for its last leader (protocol.md, Abstaining).
  const isLastLeaderStanding =
    voting.length === voters.length && voting.every((one) => one.abstains ?? acceptsBest(one));
  const supports = (one: MemberStatus, candidate: MemberStatus): boolean =>
    one.abstains
      ? isLastLeaderStanding
      : acceptsBest(one) || candidate.mysqld !== "running" || !isAhead(one, candidate);
  return voting
    .filter(willStand)
    .some((candidate) => voting.filter((one) => supports(one, candidate)).length >= needed);
}

export interface RecoveryRequest extends Electorate {
  /** Is also in `statuses`. */
  readonly survivor: MemberStatus;
  /** The last term in which the survivor received transactions. */
  readonly receivedTerm: number;
}

export interface RecoveryRefusal {
  readonly reason: string;
  readonly code: RecoveryRejectionCode;
}

export type RecoveryDecision =
  | RecoveryRefusal
  | Pick<QuorumRecoveryPlan, "reachable" | "missing" | "mayBeLost" | "lossless">;

/** Released plugins match the phrases "nothing is lost" and "plan there first". */
export function decideRecovery(request: RecoveryRequest): RecoveryDecision {
  const { voters, statuses, survivor } = request;
  const reachable = voters.filter((id) => statuses.some(({ memberId }) => memberId === id));
  const missing = voters.filter((id) => !reachable.includes(id));
  if (canElectPrimary(request))
    return {
      code: "HasQuorum",
      reason: `a majority of voters is reachable (${reachable.map(getInstanceName).join(", ")}), so no recovery is needed: the cluster elects a primary automatically and nothing is lost`,
    };
  const others = statuses.filter(
    ({ memberId, role }) => memberId !== survivor.memberId && role !== "witness" && voters.includes(memberId),
  );
  const refusal = findRefusal(survivor, others);
  if (refusal) return refusal;
  const losses = [
    ...others.flatMap((one) => describeDiscardedData(one, survivor)),
    ...describeMissingData(request, missing),
  ];
  if (losses.length > 0) return { reachable, missing, mayBeLost: losses.join(" ") };
  const mayBeLost = `None: ${survivor.name} has every transaction of the other voters.`;
  return { reachable, missing, mayBeLost, lossless: true };
}

function findRefusal(survivor: MemberStatus, others: readonly MemberStatus[]): RecoveryRefusal | undefined {
  const refuse = (reason: string): RecoveryRefusal => ({ code: "NotPossible", reason });
  if (!canSurvive(survivor))
    return refuse(`${survivor.name} ${assessMemberReport(survivor).problem ?? "has no data"}`);
  const fenced = others.find((one) => one.fenced)?.name;
  if (fenced !== undefined)
    return refuse(
      `${fenced} is fenced and may have more transactions: run kubectl porpoise unfence ${fenced}`,
    );
  const deferred = others.find(({ waitsForOthers }) => waitsForOthers);
  if (deferred)
    return {
      code: "MysqldStarting",
      reason: `${deferred.name} may have more transactions but cannot report them while its mysqld is down: request a recovery plan there first`,
    };
  // Two members that each have something that the other lacks must not refer to each other.
  const better = others.find(
    (one) =>
      canSurvive(one) &&
      (!one.corruption || survivor.corruption) &&
      isAhead(one, survivor) &&
      !isAhead(survivor, one),
  )?.name;
  return better === undefined
    ? undefined
    : refuse(`${better} has transactions that ${survivor.name} is missing: recover from ${better} instead`);
}

function describeDiscardedData(member: MemberStatus, survivor: MemberStatus): readonly string[] {
  const { name, received, errant } = member;
  const { state, problem = "has not reported them" } = assessMemberReport(member);
  const errantLoss = errant === "" ? [] : [`The errant transactions ${errant} of ${name}.`];
  if (received === undefined)
    return [
      state === "Starting" && willVote(member)
        ? `${name} may have more transactions: wait until mysqld is running there.`
        : `Commits that exist only on ${name}, which ${problem}.`,
      ...errantLoss,
    ];
  const extra = formatGtidSet(subtractGtidSet(getVotingGtids(member), getVotingGtids(survivor)));
  if (extra === "") return errantLoss;
  return [`The transactions ${extra} of ${name}, which may have been acknowledged.`, ...errantLoss];
}

function describeMissingData(
  { survivor: { name, configuration }, receivedTerm }: RecoveryRequest,
  missing: readonly string[],
): readonly string[] {
  const { k = 0, witnesses = [] } = configuration ?? {};
  if (missing.every((id) => witnesses.includes(id))) return [];
  const condition = k >= missing.length ? " if this member was not among those that acknowledged them" : "";
  return [
    `Commits that exist only on ${missing.map(getInstanceName).join(", ")}, including acknowledged commits${condition}.`,
    `${name} received transactions up to term ${receivedTerm} and cannot know about later ones.`,
    "The other members' data is discarded when they return.",
  ];
}
