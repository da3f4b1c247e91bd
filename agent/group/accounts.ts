/** What follows from several accounts together. One member's word proves nothing (docs/adr/0033). */
import { containsGtid, parseGtidSet, subtractGtid, formatGtidSet, type GtidText } from "../../api/mysql/gtid";
import { instanceOfMember } from "../../api/kinds/names";
import type { Account, Heard, LastGroup, MemberId, Wanted } from "./types";

/** Accounts come several times a second. After so long the member may have gone on without being heard. */
export const SILENT_MS = 3_000;

export const recent = <T extends Heard>(others: readonly T[], now: number): readonly T[] =>
  others.filter(({ at }) => now - at <= SILENT_MS);

export const isNewer = (
  a: Pick<LastGroup, "term" | "view">,
  b: Pick<LastGroup, "term" | "view"> | undefined,
): boolean => b === undefined || a.term > b.term || (a.term === b.term && a.view > b.view);

/**
 * The newest group that anybody remembers, with all that are named as its members; undefined = nobody was
 * ever in one.
 */
export function newestGroup(accounts: readonly Account[]): LastGroup | undefined {
  let newest: LastGroup | undefined;
  for (const { group } of accounts) {
    if (group === undefined) continue;
    if (isNewer(group, newest)) newest = group;
    else if (newest && !isNewer(newest, group))
      newest = { ...newest, members: [...new Set([...newest.members, ...group.members])] };
  }
  return newest;
}

/** Whether anybody can tell what would be lost without its data. */
export const isKnown = ({ has, isCopying }: Account): boolean => has !== undefined || isCopying === true;

/** Whether these are more than half of the members that are wanted. */
export function isMajority(ids: readonly MemberId[], { members }: Pick<Wanted, "members">): boolean {
  const instances = new Set(ids.map(instanceOfMember));
  return 2 * members.filter((name) => instances.has(name)).length > members.length;
}

export const contains = (has: GtidText, other: GtidText): boolean =>
  containsGtid(parseGtidSet(has), parseGtidSet(other));

/** What `has` lacks of `other`, short enough for a sentence. */
export function lacking(has: GtidText, other: GtidText): string {
  const text = formatGtidSet(subtractGtid(parseGtidSet(other), parseGtidSet(has)));
  return text.length <= 200 ? text : `${text.slice(0, 200)}...`;
}

export const namesOf = (ids: readonly MemberId[]): string => ids.map(instanceOfMember).sort().join(", ");
