/**
 * Conclusions from the reports of several members. A single member's report proves nothing (docs/adr/0033).
 */
import {
  containsGtidSet,
  parseGtidSet,
  subtractGtidSet,
  formatGtidSet,
  type GtidText,
} from "../../../api/mysql/gtid";
import { getInstanceName } from "../../../api/kinds/names";
import type {
  GroupPeerReport,
  ReceivedGroupReport,
  LastKnownGroup,
  MemberId,
  DesiredGroupState,
} from "./types";

/**
 * Reports arrive several times per second. After this long without one, the member's state may have changed.
 */
export const MAX_GROUP_REPORT_AGE_MS = 3_000;

export const filterRecentReports = <T extends ReceivedGroupReport>(
  others: readonly T[],
  now: number,
): readonly T[] => others.filter(({ receivedAt }) => now - receivedAt <= MAX_GROUP_REPORT_AGE_MS);

/**
 * An instance gets a new member ID with a new volume. This omits the last report of the previous member, unless
 * its agent is still running and has reported since.
 */
export const omitReplacedMembers = <T extends ReceivedGroupReport>(reports: readonly T[]): readonly T[] =>
  reports.filter(
    ({ from, receivedAt }) =>
      !reports.some(
        (other) => getInstanceName(other.from) === getInstanceName(from) && other.changedAt > receivedAt,
      ),
  );

export const isNewerGroup = (
  a: Pick<LastKnownGroup, "term" | "view">,
  b: Pick<LastKnownGroup, "term" | "view"> | undefined,
): boolean => b === undefined || a.term > b.term || (a.term === b.term && a.view > b.view);

/**
 * Returns the newest group that any member remembers, with the union of its reported members. Returns
 * undefined if no member has ever been in a group.
 */
export function findNewestGroup(reports: readonly GroupPeerReport[]): LastKnownGroup | undefined {
  let newest: LastKnownGroup | undefined;
  for (const { group } of reports) {
    if (group === undefined) continue;
    if (isNewerGroup(group, newest)) newest = group;
    else if (newest && !isNewerGroup(newest, group))
      newest = { ...newest, members: [...new Set([...newest.members, ...group.members])] };
  }
  return newest;
}

/** Checks whether it is known what would be lost without this member's data. */
export const hasKnownData = ({ has, isCopying }: GroupPeerReport): boolean =>
  has !== undefined || isCopying === true;

export function isMajorityOfDesiredMembers(
  ids: readonly MemberId[],
  { members }: Pick<DesiredGroupState, "members">,
): boolean {
  const instances = new Set(ids.map(getInstanceName));
  return 2 * members.filter((name) => instances.has(name)).length > members.length;
}

export const containsAllGtids = (has: GtidText, other: GtidText): boolean =>
  containsGtidSet(parseGtidSet(has), parseGtidSet(other));

/** Formats the GTIDs of `other` that are missing from `has`, truncated to fit in a message. */
export function formatMissingGtids(has: GtidText, other: GtidText): string {
  const text = formatGtidSet(subtractGtidSet(parseGtidSet(other), parseGtidSet(has)));
  return text.length <= 200 ? text : `${text.slice(0, 200)}...`;
}

export const formatInstanceNames = (ids: readonly MemberId[]): string =>
  ids.map(getInstanceName).sort().join(", ");
