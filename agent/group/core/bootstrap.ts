/** When no member is in a group, decides which member may bootstrap one and what it must wait for. */
import { getInstanceName } from "../../../api/kinds/names";
import type { GtidText } from "../../../api/mysql/gtid";
import {
  containsAllGtids,
  hasKnownData,
  isMajorityOfDesiredMembers,
  isNewerGroup,
  formatMissingGtids,
  formatInstanceNames,
  findNewestGroup,
} from "./reports";
import { omitLocalGtids } from "./localTransactions";
import type {
  GroupPeerReport,
  ReceivedGroupReport,
  LastKnownGroup,
  MemberId,
  GroupAction,
  GroupBootstrapRequest,
  DesiredGroupState,
} from "./types";

/** Reports must be unchanged for this long before a member acts on them. */
const MIN_STABLE_MS = 1_000;

/** The report of a member that is in no group, so its GTID set cannot change. */
type StableReport = GroupPeerReport & { readonly has: GtidText };

export interface GroupBootstrapInput {
  readonly ownReport: GroupPeerReport;
  /** Recent reports only. */
  readonly peerReports: readonly ReceivedGroupReport[];
  readonly desired: DesiredGroupState;
  /** Monotonic time in milliseconds. */
  readonly now: number;
}

export const buildWaitAction = (reason: string): GroupAction => ({ do: "wait", reason });

export function decideGroupBootstrap(input: GroupBootstrapInput): GroupAction {
  const { ownReport, peerReports, desired, now } = input;
  const all = [ownReport, ...peerReports];
  const group = findNewestGroup(all);
  const requiredVoters = group?.members ?? findInitialMembers(input);
  if (typeof requiredVoters === "string") return buildWaitAction(requiredVoters);
  const unsettled = describeUnsettledMembers(all, requiredVoters);
  if (unsettled !== undefined) return buildWaitAction(unsettled);
  const reportingMembers = all.filter(hasKnownData).map(({ from }) => from);
  if (!isMajorityOfDesiredMembers(reportingMembers, desired))
    return buildWaitAction(
      `waiting for a majority of members; so far only ${formatInstanceNames(reportingMembers)} reported a GTID set`,
    );
  const stable = all.filter((report): report is StableReport => report.has !== undefined);
  const best = selectBootstrapMember(stable, requiredVoters, desired);
  if ("reason" in best) return buildWaitAction(best.reason);
  if (best.from !== ownReport.from) return waitForBootstrapBy(getInstanceName(best.from), desired);
  if (group === undefined && desired.awaitsRestore)
    return buildWaitAction("waiting for the cluster's initial backup to be restored onto this volume");
  if (peerReports.some(({ changedAt }) => now - changedAt < MIN_STABLE_MS))
    return buildWaitAction("waiting for the state of the other members to stabilise");
  return requestVotesOrBootstrap(input, { group, requiredVoters });
}

const waitForBootstrapBy = (instance: string, { members }: DesiredGroupState): GroupAction =>
  buildWaitAction(
    members.includes(instance)
      ? `waiting for ${instance}, which has the most transactions, to bootstrap the group`
      : `waiting for ${instance}, which has the most transactions but is being removed; restore the previous spec.instances and spec.skipOrdinals until the group has started`,
  );

/** Returns the members needed for the cluster's first bootstrap, or the reason why it cannot happen. */
function findInitialMembers(input: GroupBootstrapInput): readonly MemberId[] | string {
  const { ownReport, peerReports, desired } = input;
  if (desired.initialised)
    return "all reachable members have empty volumes; waiting for a member that has the cluster's data";
  const reporting = [ownReport, ...peerReports].map(({ from }) => from);
  const missing = desired.members.filter((name) => !reporting.some((id) => getInstanceName(id) === name));
  if (missing.length > 0) return `waiting for ${missing.join(", ")} to form the new cluster`;
  return reporting.filter((id) => desired.members.includes(getInstanceName(id)));
}

function describeUnsettledMembers(
  all: readonly GroupPeerReport[],
  needed: readonly MemberId[],
): string | undefined {
  const known = all.filter(hasKnownData).map(({ from }) => from);
  const missing = needed.filter((id) => !known.includes(id));
  if (missing.length > 0)
    return `waiting for ${formatInstanceNames(missing)}, which may have the only copy of the last commits; if the loss is permanent, see docs/recover.md`;
  const inside = all.filter(({ standing }) => standing === "lost" || standing === "joins");
  if (inside.length > 0)
    return `waiting for ${formatInstanceNames(inside.map(({ from }) => from))} to leave the previous group`;
  return undefined;
}

/** Returns the member that should bootstrap the group, or the reason why none may. */
function selectBootstrapMember(
  stable: readonly StableReport[],
  needed: readonly MemberId[],
  wanted: DesiredGroupState,
): StableReport | { readonly reason: string } {
  // A member that is being removed never bootstraps, so it comes last. Agents up to 0.5.0 put it first, and wait.
  const order = (id: MemberId): number =>
    [...wanted.members, getInstanceName(id)].indexOf(getInstanceName(id));
  const listHolders = (getRequired: (other: StableReport) => GtidText): StableReport[] =>
    stable
      .filter(
        ({ from, has }) =>
          needed.includes(from) && stable.every((other) => containsAllGtids(has, getRequired(other))),
      )
      .sort((a, b) => order(a.from) - order(b.from));
  // Agents up to 0.5.0 know only the first list, and must reach the same result if it is not empty.
  const holders = [
    ...listHolders(({ has }) => has),
    ...(findNewestGroup(stable) ? listHolders(omitLocalGtids) : []),
  ];
  const candidates = holders.filter(({ cannotApply }) => cannotApply !== true);
  const best = candidates.find(({ has }) => containsAllGtids(has, wanted.lastObservedGtids)) ?? candidates[0];
  if (best === undefined && holders.length > 0)
    return { reason: "cannot bootstrap the group because no member can apply all transactions" };
  if (best === undefined)
    return {
      reason: `cannot bootstrap the group because no member has all transactions: ${describeGtidDifferences(stable)}`,
    };
  if (containsAllGtids(best.has, wanted.lastObservedGtids)) return best;
  const missing = formatMissingGtids(best.has, wanted.lastObservedGtids);
  return {
    reason: `cannot bootstrap the group because all members are missing transactions that the cluster had: ${missing}`,
  };
}

function describeGtidDifferences(stable: readonly StableReport[]): string {
  const [fullest, ...rest] = stable;
  if (fullest === undefined) return "";
  return rest
    .map(({ from, has }) => ({ name: getInstanceName(from), more: formatMissingGtids(fullest.has, has) }))
    .filter(({ more }) => more !== "")
    .map(({ name, more }) => `${name} has ${more}, which ${getInstanceName(fullest.from)} is missing`)
    .join("; ");
}

/**
 * Bootstraps once all required members have voted for this member in the requested term. The request exists
 * only in this process and is never persisted.
 */
function requestVotesOrBootstrap(input: GroupBootstrapInput, known: KnownGroup): GroupAction {
  const { ownReport, peerReports, desired } = input;
  const { asks } = ownReport;
  if (asks === undefined || isOutdated(asks, input))
    return { do: "requestVotes", request: buildBootstrapRequest(input, known) };
  const agreeing = [ownReport, ...peerReports].filter(
    ({ agreedTo, term }) => agreedTo === ownReport.from && term === asks.term,
  );
  const ids = agreeing.map(({ from }) => from);
  if (!isMajorityOfDesiredMembers(ids, desired) || asks.needed.some((id) => !ids.includes(id)))
    return buildWaitAction("has the most transactions; requesting votes to bootstrap the group");
  return { do: "bootstrap", term: asks.term };
}

interface KnownGroup {
  readonly group: LastKnownGroup | undefined;
  readonly requiredVoters: readonly MemberId[];
}

function buildBootstrapRequest(
  { ownReport, peerReports }: GroupBootstrapInput,
  { group, requiredVoters }: KnownGroup,
): GroupBootstrapRequest {
  const term = Math.max(ownReport.term, ...peerReports.map((other) => other.term)) + 1;
  return { term, needed: requiredVoters, ...(group && { since: { term: group.term, view: group.view } }) };
}

/**
 * A request is outdated if a member has since voted for another, or remembers a group that is newer than the
 * one in the request.
 */
function isOutdated(asks: GroupBootstrapRequest, { ownReport, peerReports }: GroupBootstrapInput): boolean {
  if (ownReport.term !== asks.term || peerReports.some(({ term }) => term > asks.term)) return true;
  const unconvinced = peerReports.filter(({ agreedTo }) => agreedTo !== ownReport.from);
  const peerGroup = findNewestGroup(unconvinced);
  return peerGroup !== undefined && isNewerGroup(peerGroup, asks.since);
}
