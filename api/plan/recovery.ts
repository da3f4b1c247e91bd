/**
 * Decides whether a cluster without a primary needs a manual recovery, and what a survivor would give up
 * (protocol.md, Quorum loss). The agents and the controller share these decisions. Pure.
 */
import { getInstanceName } from "../kinds/names";
import {
  filterGtidSet,
  containsGtidSet,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
} from "../mysql/gtid";
import type { MemberStatus } from "../wire/memberStatus";
import type { QuorumRecoveryPlan, RecoveryRejectionCode } from "../wire/recovery";
import { findNewestConfiguration, assessMemberReport } from "./memberAssessment";
import { computeElectionQuorum } from "./quorum";

export interface Electorate {
  /** Member IDs. */
  readonly voters: readonly string[];
  /** The reports of the responding members of this cluster. */
  readonly statuses: readonly MemberStatus[];
  /** `spec.instances`, set only with `topology: group`. */
  readonly groupSize?: number;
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

/** A group's member can also survive with a stopped applier, by giving up what it has not applied. */
export const dropUnappliedTransactions = (member: MemberStatus): MemberStatus =>
  member.applierError === undefined
    ? member
    : { ...member, applierError: undefined, phase: "", received: member.executed };

/** The member votes, or will once mysqld has started. An abstaining member needs no mysqld. */
function willVote(member: MemberStatus): boolean {
  const { role, mysqld, cause, abstains } = member;
  if (["Fenced", "Full", "Cloning"].includes(assessMemberReport(member).state)) return false;
  return role === "witness" || mysqld === "running" || cause === undefined || abstains === true;
}

const willStand = (member: MemberStatus): boolean =>
  member.role !== "witness" &&
  !member.abstains &&
  ["Healthy", "Starting", "Corrupt"].includes(assessMemberReport(member).state);

/** A group's commits have the group's UUID, so those with a member's own UUID were never acknowledged. */
const ignoreLocalGtids = (member: MemberStatus): MemberStatus => ({
  ...member,
  harmless: formatGtidSet(
    filterGtidSet(parseGtidSet(member.received ?? ""), (uuid) => uuid === member.serverUuid),
  ),
});

/** Follows agent/group/core/bootstrap.ts: all of the last group must report, and one must have everything. */
function canBootstrapGroup({ voters, statuses }: Electorate, groupSize: number): boolean {
  if (statuses.some(({ group }) => group !== undefined)) return true;
  const reporting = statuses.filter(willVote).map(ignoreLocalGtids);
  const former = reporting.filter(({ memberId }) => voters.includes(memberId));
  if (former.length < voters.length || reporting.length < computeElectionQuorum(groupSize)) return false;
  return former
    .filter(willStand)
    .some((candidate) => candidate.mysqld !== "running" || !reporting.some((one) => isAhead(one, candidate)));
}

/** protocol.md, Abstaining. An older candidate is known to have won only the terms in which it opened. */
function doesAbstainerAccept({ lastTerms, term }: MemberStatus, candidate: MemberStatus): boolean {
  if (candidate.mysqld !== "running") return true;
  const last = lastTerms ? Math.max(lastTerms.won, lastTerms.received) : term;
  const { won = candidate.lastWritable?.term ?? 0, barrier = 0 } = candidate.lastTerms ?? {};
  return won >= last || barrier > last;
}

/** True during an ordinary election or restart. */
export function canElectPrimary(electorate: Electorate): boolean {
  const { voters, statuses, groupSize } = electorate;
  if (groupSize !== undefined) return canBootstrapGroup(electorate, groupSize);
  const voting = statuses.filter((one) => voters.includes(one.memberId) && willVote(one));
  const needed = computeElectionQuorum(voters.length);
  // The most advanced candidate gets the votes of the other candidates.
  const acceptsBest = (one: MemberStatus): boolean => one.role === "witness" || willStand(one);
  const supports = (one: MemberStatus, candidate: MemberStatus): boolean =>
    one.abstains
      ? doesAbstainerAccept(one, candidate)
      : acceptsBest(one) || candidate.mysqld !== "running" || !isAhead(one, candidate);
  return voting
    .filter(willStand)
    .some((candidate) => voting.filter((one) => supports(one, candidate)).length >= needed);
}

/** Uses the newest configuration, because a member may not know that it was removed. */
export function buildElectorate(
  member: MemberStatus,
  all: readonly MemberStatus[],
  groupSize?: number,
): Electorate {
  const statuses = all.filter(({ clusterId }) => clusterId === undefined || clusterId === member.clusterId);
  return { voters: findNewestConfiguration(statuses)?.voters ?? [], statuses, groupSize };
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
  | Pick<QuorumRecoveryPlan, "reachable" | "missing" | "mayBeLost" | "lossless" | "received" | "corrupt">;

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
  const others = statuses
    .filter(({ memberId, role }) => memberId !== survivor.memberId && role !== "witness")
    .filter(({ memberId, configuration }) => voters.includes(memberId) || configuration !== undefined);
  const isGroup = request.groupSize !== undefined;
  const kept = isGroup ? dropUnappliedTransactions(survivor) : survivor;
  const refusal = isGroup
    ? findRefusal(ignoreLocalGtids(kept), others.map(ignoreLocalGtids))
    : findRefusal(kept, others);
  if (refusal) return refusal;
  const losses = [
    ...[survivor, ...others].flatMap((one) => describeDiscardedData(one, kept)),
    ...describeMissingData(request, missing),
    ...describeOwnDamage(survivor),
  ];
  const { received = "" } = kept;
  if (losses.length > 0)
    return {
      received,
      reachable,
      missing,
      mayBeLost: losses.join(" "),
      ...(survivor.corruption && { corrupt: true }),
    };
  const mayBeLost = `None: ${survivor.name} has every transaction of the other voters.`;
  return { received, reachable, missing, mayBeLost, lossless: true };
}

const isOpeningUncleanData = ({ abstains, mysqld, cause, received }: MemberStatus): boolean =>
  abstains === true &&
  cause === undefined &&
  received === undefined &&
  ["starting", "running"].includes(mysqld);

function findRefusal(survivor: MemberStatus, others: readonly MemberStatus[]): RecoveryRefusal | undefined {
  const refuse = (reason: string): RecoveryRefusal => ({ code: "NotPossible", reason });
  if (!canSurvive(survivor))
    return refuse(`${survivor.name} ${assessMemberReport(survivor).problem ?? "has no data"}`);
  const fenced = others.find((one) => one.fenced)?.name;
  if (fenced !== undefined)
    return refuse(`${fenced} is fenced and may have more transactions: unfence it first`);
  const deferred = others.find(({ waitsForOthers }) => waitsForOthers);
  if (deferred)
    return {
      code: "MysqldStarting",
      reason: `${deferred.name} may have more transactions but cannot report them while its mysqld is down: request a recovery plan there first`,
    };
  const starting = others.find(isOpeningUncleanData)?.name;
  if (starting !== undefined)
    return {
      code: "MysqldStarting",
      reason: `${starting} is starting mysqld after a power loss and may have more transactions: try again when it runs`,
    };
  // Every other member becomes a clone of the survivor.
  const intact =
    survivor.corruption &&
    others.find((one) => canSurvive(one) && !one.corruption && !isAhead(survivor, one));
  if (intact) return refuse(`${survivor.name} has corrupt data: recover from ${intact.name} instead`);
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
      state === "Starting" && !member.abstains
        ? `${name} may have more transactions: wait until mysqld is running there.`
        : `Commits that exist only on ${name}, which ${problem}.`,
      ...errantLoss,
    ];
  const extra = formatGtidSet(subtractGtidSet(getVotingGtids(member), getVotingGtids(survivor)));
  if (extra === "") return errantLoss;
  const alternative =
    state === "Corrupt" ? ` A failover to ${name} would keep them, but also its corrupt data.` : "";
  return [
    `The transactions ${extra} of ${name}, which may have been acknowledged.${alternative}`,
    ...errantLoss,
  ];
}

const describeOwnDamage = ({ name, abstains, corruption }: MemberStatus): readonly string[] => [
  ...(abstains ? [`Commits that ${name} acknowledged before its clone or a power loss.`] : []),
  ...(corruption ? [`Any intact copy of the tables that are corrupt on ${name}.`] : []),
];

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
    "Make sure that they have stopped: if they are only cut off, their clients can still write to them, and those writes are discarded too.",
  ];
}
