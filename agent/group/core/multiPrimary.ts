/**
 * Multi-primary groups (docs/adr/0035). MySQL elects no primary in this mode, but one member must still
 * publish endpoints, create accounts and run scheduled events. A replicated row names that leader.
 */
import { getInstanceName } from "../../../api/kinds/names";
import type { MemberId, DesiredGroupState } from "./types";

export interface GroupListEntry {
  /** Undefined if the member's agent has never reported. */
  readonly id: MemberId | undefined;
  readonly state: string;
}

/**
 * Returns the member that the row names, until the group expels it. After that, returns the first online
 * member, which writes its own name to the row. Concurrent attempts conflict, and the group commits only one.
 * Returns undefined if the leader cannot be determined.
 */
export function selectMultiPrimaryLeader(
  members: readonly GroupListEntry[],
  named: MemberId,
): MemberId | undefined {
  const holder = members.find(({ id }) => id === named);
  if (holder?.state === "ONLINE") return named;
  if (holder?.state === "UNREACHABLE" || members.some(({ id }) => id === undefined)) return undefined;
  return members.flatMap(({ id, state }) => (state === "ONLINE" ? (id ?? []) : [])).sort()[0];
}

export const MAX_GROUP_SIZE = 9;

/**
 * Returns which of every nine AUTO_INCREMENT values the member uses, starting at 1, so that inserts never
 * collide.
 */
export const computeAutoIncrementOffset = (
  self: MemberId,
  { members }: Pick<DesiredGroupState, "members">,
): number => Math.max(0, members.indexOf(getInstanceName(self))) + 1;
