/** Computes the record of its group that a member persists. */
import { getInstanceName } from "../../../api/kinds/names";
import { filterRecentReports, omitReplacedMembers } from "./reports";
import type { ReceivedGroupReport, LastKnownGroup, MemberId, GroupTerm, DesiredGroupState } from "./types";

export interface ObservedGroup {
  /** The term in which the group was bootstrapped, according to its members. */
  readonly term: GroupTerm;
  readonly viewNumber: number;
  /** The members that the group lists. An entry is undefined if that member's agent has never reported. */
  readonly listedMembers: readonly (MemberId | undefined)[];
}

/**
 * Includes the listed members and those that may join at any time. A member joins only after the current
 * members have recorded it. Otherwise it could become the last survivor without any other member knowing.
 */
export function computeLastGroup(
  before: LastKnownGroup | undefined,
  observed: ObservedGroup,
  {
    peerReports,
    desired,
    now,
  }: {
    peerReports: readonly ReceivedGroupReport[];
    desired: Pick<DesiredGroupState, "members">;
    now: number;
  },
): LastKnownGroup {
  const listed = observed.listedMembers.filter((id) => id !== undefined);
  const joining = filterRecentReports(omitReplacedMembers(peerReports), now)
    .filter(({ standing, from }) => standing === "out" && desired.members.includes(getInstanceName(from)))
    .map(({ from }) => from);
  const unknown = listed.length < observed.listedMembers.length ? (before?.members ?? []) : [];
  const members = [...new Set([...listed, ...joining, ...unknown])].sort();
  return { term: observed.term, view: observed.viewNumber, members };
}

export const isSameGroup = (a: LastKnownGroup | undefined, b: LastKnownGroup): boolean =>
  a !== undefined &&
  a.term === b.term &&
  a.view === b.view &&
  a.members.length === b.members.length &&
  a.members.every((id) => b.members.includes(id));
