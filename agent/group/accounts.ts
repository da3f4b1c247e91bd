/**
 * Conclusions from the reports of several members. A single member's report proves nothing (docs/adr/0033).
 */
import { containsGtid, parseGtidSet, subtractGtid, formatGtidSet, type GtidText } from "../../api/mysql/gtid";
import { instanceOfMember } from "../../api/kinds/names";
import type { Account, Heard, LastGroup, MemberId, Wanted } from "./types";

/**
 * Reports arrive several times per second. After this long without one, the member's state may have changed.
 */
export const SILENT_MS = 3_000;

export const recent = <T extends Heard>(others: readonly T[], now: number): readonly T[] =>
  others.filter(({ at }) => now - at <= SILENT_MS);

export const isNewer = (
  a: Pick<LastGroup, "term" | "view">,
  b: Pick<LastGroup, "term" | "view"> | undefined,
): boolean => b === undefined || a.term > b.term || (a.term === b.term && a.view > b.view);

/**
 * Returns the newest group that any member remembers, with the union of its reported members. Returns
 * undefined if no member has ever been in a group.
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

/** Checks whether it is known what would be lost without this member's data. */
export const isKnown = ({ has, isCopying }: Account): boolean => has !== undefined || isCopying === true;

export function isMajority(ids: readonly MemberId[], { members }: Pick<Wanted, "members">): boolean {
  const instances = new Set(ids.map(instanceOfMember));
  return 2 * members.filter((name) => instances.has(name)).length > members.length;
}

export const contains = (has: GtidText, other: GtidText): boolean =>
  containsGtid(parseGtidSet(has), parseGtidSet(other));

/** Formats the GTIDs of `other` that are missing from `has`, truncated to fit in a message. */
export function lacking(has: GtidText, other: GtidText): string {
  const text = formatGtidSet(subtractGtid(parseGtidSet(other), parseGtidSet(has)));
  return text.length <= 200 ? text : `${text.slice(0, 200)}...`;
}

export const namesOf = (ids: readonly MemberId[]): string => ids.map(instanceOfMember).sort().join(", ");
