/** Computes the record of its group that a member persists. */
import { instanceOfMember } from "../../api/kinds/names";
import { recent } from "./accounts";
import type { Heard, LastGroup, MemberId, Term, Wanted } from "./types";

export interface Seen {
  /** The term in which the group was bootstrapped, according to its members. */
  readonly term: Term;
  readonly view: number;
  /** The members that the group lists. An entry is undefined if that member's agent has never reported. */
  readonly lists: readonly (MemberId | undefined)[];
}

/**
 * Includes the listed members and those that may join at any time. A member joins only after the current
 * members have recorded it. Otherwise it could become the last survivor without any other member knowing.
 */
export function remember(
  before: LastGroup | undefined,
  seen: Seen,
  { others, wanted, now }: { others: readonly Heard[]; wanted: Pick<Wanted, "members">; now: number },
): LastGroup {
  const listed = seen.lists.filter((id) => id !== undefined);
  const coming = recent(others, now)
    .filter(({ standing, from }) => standing === "out" && wanted.members.includes(instanceOfMember(from)))
    .map(({ from }) => from);
  const unknown = listed.length < seen.lists.length ? (before?.members ?? []) : [];
  const members = [...new Set([...listed, ...coming, ...unknown])].sort();
  return { term: seen.term, view: seen.view, members };
}

export const isSame = (a: LastGroup | undefined, b: LastGroup): boolean =>
  a !== undefined &&
  a.term === b.term &&
  a.view === b.view &&
  a.members.length === b.members.length &&
  a.members.every((id) => b.members.includes(id));
