/** When no member is in a group, decides which member may bootstrap one and what it must wait for. */
import { instanceOfMember } from "../../api/kinds/names";
import type { GtidText } from "../../api/mysql/gtid";
import { contains, isKnown, isMajority, isNewer, lacking, namesOf, newestGroup } from "./accounts";
import type { Account, Heard, LastGroup, MemberId, Order, Request, Wanted } from "./types";

/** Reports must be unchanged for this long before a member acts on them. */
const STEADY_MS = 1_000;

/** The report of a member that is in no group, so its GTID set cannot change. */
type Still = Account & { readonly has: GtidText };

export interface Outage {
  readonly self: Account;
  /** Recent reports only. */
  readonly others: readonly Heard[];
  readonly wanted: Wanted;
  /** Monotonic time in milliseconds. */
  readonly now: number;
}

export const wait = (reason: string): Order => ({ do: "wait", reason });

export function foundOrWait(outage: Outage): Order {
  const { self, others, wanted, now } = outage;
  const all = [self, ...others];
  const group = newestGroup(all);
  const needed = group?.members ?? firstMembers(outage);
  if (typeof needed === "string") return wait(needed);
  const unsettled = whoIsUnsettled(all, needed);
  if (unsettled !== undefined) return wait(unsettled);
  const heard = all.filter(isKnown).map(({ from }) => from);
  if (!isMajority(heard, wanted))
    return wait(`waiting for a majority of members; so far only ${namesOf(heard)} reported a GTID set`);
  const still = all.filter((account): account is Still => account.has !== undefined);
  const best = bestOf(still, needed, wanted);
  if ("reason" in best) return wait(best.reason);
  if (best.from !== self.from)
    return wait(
      `waiting for ${instanceOfMember(best.from)}, which has the most transactions, to bootstrap the group`,
    );
  if (group === undefined && wanted.lacksBackup)
    return wait("waiting for the cluster's initial backup to be restored onto this volume");
  if (others.some(({ since }) => now - since < STEADY_MS))
    return wait("waiting for the state of the other members to stabilise");
  return askOrFound(outage, { group, needed });
}

/** Returns the members needed for the cluster's first bootstrap, or the reason why it cannot happen. */
function firstMembers({ self, others, wanted }: Outage): readonly MemberId[] | string {
  if (wanted.initialised)
    return "all reachable members have empty volumes; waiting for a member that has the cluster's data";
  const heard = [self, ...others].map(({ from }) => from);
  const missing = wanted.members.filter((name) => !heard.some((id) => instanceOfMember(id) === name));
  if (missing.length > 0) return `waiting for ${missing.join(", ")} to form the new cluster`;
  return heard.filter((id) => wanted.members.includes(instanceOfMember(id)));
}

function whoIsUnsettled(all: readonly Account[], needed: readonly MemberId[]): string | undefined {
  const known = all.filter(isKnown).map(({ from }) => from);
  const missing = needed.filter((id) => !known.includes(id));
  if (missing.length > 0)
    return `waiting for ${namesOf(missing)}, which may have the only copy of the last commits; if the loss is permanent, see docs/recover.md`;
  const inside = all.filter(({ standing }) => standing === "lost" || standing === "joins");
  if (inside.length > 0)
    return `waiting for ${namesOf(inside.map(({ from }) => from))} to leave the previous group`;
  return undefined;
}

/** Returns the member that should bootstrap the group, or the reason why none may. */
function bestOf(
  still: readonly Still[],
  needed: readonly MemberId[],
  wanted: Wanted,
): Still | { readonly reason: string } {
  const order = (id: MemberId): number => wanted.members.indexOf(instanceOfMember(id));
  const able = still.filter(
    ({ from, has }) => needed.includes(from) && still.every((other) => contains(has, other.has)),
  );
  const [best] = able.sort((a, b) => order(a.from) - order(b.from));
  if (best === undefined)
    return {
      reason: `cannot bootstrap the group because no member has all transactions: ${differences(still)}`,
    };
  if (contains(best.has, wanted.published)) return best;
  const missing = lacking(best.has, wanted.published);
  return {
    reason: `cannot bootstrap the group because all members are missing transactions that the cluster had: ${missing}`,
  };
}

function differences(still: readonly Still[]): string {
  const [fullest, ...rest] = still;
  if (fullest === undefined) return "";
  return rest
    .map(({ from, has }) => ({ name: instanceOfMember(from), more: lacking(fullest.has, has) }))
    .filter(({ more }) => more !== "")
    .map(({ name, more }) => `${name} has ${more}, which ${instanceOfMember(fullest.from)} is missing`)
    .join("; ");
}

/**
 * Bootstraps once all required members have voted for this member in the requested term. The request exists
 * only in this process and is never persisted.
 */
function askOrFound(outage: Outage, known: Known): Order {
  const { self, others, wanted } = outage;
  const { asks } = self;
  if (asks === undefined || isOutdated(asks, outage)) return { do: "ask", request: requestOf(outage, known) };
  const agreeing = [self, ...others].filter(
    ({ agreedTo, term }) => agreedTo === self.from && term === asks.term,
  );
  const ids = agreeing.map(({ from }) => from);
  if (!isMajority(ids, wanted) || asks.needed.some((id) => !ids.includes(id)))
    return wait("has the most transactions; requesting votes to bootstrap the group");
  return { do: "found", term: asks.term };
}

interface Known {
  readonly group: LastGroup | undefined;
  readonly needed: readonly MemberId[];
}

function requestOf({ self, others }: Outage, { group, needed }: Known): Request {
  const term = Math.max(self.term, ...others.map((other) => other.term)) + 1;
  return { term, needed, ...(group && { since: { term: group.term, view: group.view } }) };
}

/**
 * A request is outdated if a member has since voted for another, or remembers a group that is newer than the
 * one in the request.
 */
function isOutdated(asks: Request, { self, others }: Outage): boolean {
  if (self.term !== asks.term || others.some(({ term }) => term > asks.term)) return true;
  const unconvinced = others.filter(({ agreedTo }) => agreedTo !== self.from);
  const theirs = newestGroup(unconvinced);
  return theirs !== undefined && isNewer(theirs, asks.since);
}
