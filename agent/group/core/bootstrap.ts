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
  readonly self: GroupPeerReport;
  /** Recent reports only. */
  readonly others: readonly ReceivedGroupReport[];
  readonly wanted: DesiredGroupState;
  /** Monotonic time in milliseconds. */
  readonly now: number;
}

export const buildWaitAction = (reason: string): GroupAction => ({ do: "wait", reason });

export function decideGroupBootstrap(input: GroupBootstrapInput): GroupAction {
  const { self, others, wanted, now } = input;
  const all = [self, ...others];
  const group = findNewestGroup(all);
  const needed = group?.members ?? findInitialMembers(input);
  if (typeof needed === "string") return buildWaitAction(needed);
  const unsettled = describeUnsettledMembers(all, needed);
  if (unsettled !== undefined) return buildWaitAction(unsettled);
  const heard = all.filter(hasKnownData).map(({ from }) => from);
  if (!isMajorityOfDesiredMembers(heard, wanted))
    return buildWaitAction(
      `waiting for a majority of members; so far only ${formatInstanceNames(heard)} reported a GTID set`,
    );
  const stable = all.filter((account): account is StableReport => account.has !== undefined);
  const best = selectBootstrapMember(stable, needed, wanted);
  if ("reason" in best) return buildWaitAction(best.reason);
  if (best.from !== self.from)
    return buildWaitAction(
      `waiting for ${getInstanceName(best.from)}, which has the most transactions, to bootstrap the group`,
    );
  if (group === undefined && wanted.lacksBackup)
    return buildWaitAction("waiting for the cluster's initial backup to be restored onto this volume");
  if (others.some(({ since }) => now - since < MIN_STABLE_MS))
    return buildWaitAction("waiting for the state of the other members to stabilise");
  return requestVotesOrBootstrap(input, { group, needed });
}

/** Returns the members needed for the cluster's first bootstrap, or the reason why it cannot happen. */
function findInitialMembers({ self, others, wanted }: GroupBootstrapInput): readonly MemberId[] | string {
  if (wanted.initialised)
    return "all reachable members have empty volumes; waiting for a member that has the cluster's data";
  const heard = [self, ...others].map(({ from }) => from);
  const missing = wanted.members.filter((name) => !heard.some((id) => getInstanceName(id) === name));
  if (missing.length > 0) return `waiting for ${missing.join(", ")} to form the new cluster`;
  return heard.filter((id) => wanted.members.includes(getInstanceName(id)));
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
  const order = (id: MemberId): number => wanted.members.indexOf(getInstanceName(id));
  const able = stable.filter(
    ({ from, has }) => needed.includes(from) && stable.every((other) => containsAllGtids(has, other.has)),
  );
  const [best] = able.sort((a, b) => order(a.from) - order(b.from));
  if (best === undefined)
    return {
      reason: `cannot bootstrap the group because no member has all transactions: ${describeGtidDifferences(stable)}`,
    };
  if (containsAllGtids(best.has, wanted.published)) return best;
  const missing = formatMissingGtids(best.has, wanted.published);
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
  const { self, others, wanted } = input;
  const { asks } = self;
  if (asks === undefined || isOutdated(asks, input))
    return { do: "ask", request: buildBootstrapRequest(input, known) };
  const agreeing = [self, ...others].filter(
    ({ agreedTo, term }) => agreedTo === self.from && term === asks.term,
  );
  const ids = agreeing.map(({ from }) => from);
  if (!isMajorityOfDesiredMembers(ids, wanted) || asks.needed.some((id) => !ids.includes(id)))
    return buildWaitAction("has the most transactions; requesting votes to bootstrap the group");
  return { do: "found", term: asks.term };
}

interface KnownGroup {
  readonly group: LastKnownGroup | undefined;
  readonly needed: readonly MemberId[];
}

function buildBootstrapRequest(
  { self, others }: GroupBootstrapInput,
  { group, needed }: KnownGroup,
): GroupBootstrapRequest {
  const term = Math.max(self.term, ...others.map((other) => other.term)) + 1;
  return { term, needed, ...(group && { since: { term: group.term, view: group.view } }) };
}

/**
 * A request is outdated if a member has since voted for another, or remembers a group that is newer than the
 * one in the request.
 */
function isOutdated(asks: GroupBootstrapRequest, { self, others }: GroupBootstrapInput): boolean {
  if (self.term !== asks.term || others.some(({ term }) => term > asks.term)) return true;
  const unconvinced = others.filter(({ agreedTo }) => agreedTo !== self.from);
  const theirs = findNewestGroup(unconvinced);
  return theirs !== undefined && isNewerGroup(theirs, asks.since);
}
