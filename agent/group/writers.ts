/**
 * A group in which every member takes writes (docs/adr/0035). MySQL elects nobody there, and still one member
 * has to publish, make accounts and run scheduled events: the one that a row of the data names.
 */
import { instanceOfMember } from "../../api/kinds/names";
import type { MemberId, Wanted } from "./types";

/** A member of the group's list. */
export interface Seat {
  /** undefined = its agent was never heard. */
  readonly id: MemberId | undefined;
  readonly state: string;
}

/**
 * Whom the row names, until the group has expelled it; then the first of the others, which writes its own
 * name there. Two that try at once conflict, and the group lets one commit. undefined = nobody can tell.
 */
export function leaderAmong(seats: readonly Seat[], named: MemberId): MemberId | undefined {
  const holder = seats.find(({ id }) => id === named);
  if (holder?.state === "ONLINE") return named;
  if (holder?.state === "UNREACHABLE" || seats.some(({ id }) => id === undefined)) return undefined;
  return seats.flatMap(({ id, state }) => (state === "ONLINE" ? (id ?? []) : [])).sort()[0];
}

/** A group has no more members. */
export const SLOTS = 9;

/** Of every nine numbers of AUTO_INCREMENT a member gives this one, from 1: no two inserts get the same. */
export const slotOf = (self: MemberId, { members }: Pick<Wanted, "members">): number =>
  Math.max(0, members.indexOf(instanceOfMember(self))) + 1;
