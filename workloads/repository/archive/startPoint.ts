/** Pure functions that decide where archiving starts or resumes. */
import type { ArchiveSegment } from "../../../api/wire/archive";
import type { TimelineForkCause } from "../../../api/wire/archiveState";
import type { CommitStamp, ArchiveTimeline } from "../../../api/wire/timeline";
import {
  containsGtidSet,
  EMPTY_GTID_SET,
  parseGtidSet,
  subtractGtidSet,
  unionGtidSets,
  type GtidSet,
} from "../../../api/mysql/gtid";

/** Returns every GTID that the archive accounts for up to and including this segment, gaps included. */
export const getGtidsAfterSegment = ({ before, lost = "", gtids }: ArchiveSegment): GtidSet =>
  [before, lost, gtids].map(parseGtidSet).reduce(unionGtidSets);

export interface PrimaryGtidState {
  /** The transactions that the primary has committed. */
  readonly gtids: GtidSet;
  /** The transactions that are no longer in its binary logs. */
  readonly purged: GtidSet;
}

export interface ArchiveStartPoint {
  readonly archivedGtids: GtidSet;
  /** A gap after `archivedGtids`, which the next segment records. */
  readonly lostGtids: GtidSet;
  /** Archived transactions that the primary does not have. If there are any, the timeline cannot continue. */
  readonly rolledBackGtids: GtidSet;
  /** The last archived transaction or, where a timeline starts, the last one before it. */
  readonly previousCommit?: CommitStamp;
  /** No member could confirm the last archived transaction, so the gap after it must not be filled. */
  readonly isUnverified?: boolean;
  /** The next segment starts this timeline. */
  readonly fork?: { readonly timeline: ArchiveTimeline; readonly cause: TimelineForkCause };
}

/**
 * @param archived the archived transactions, or undefined if the archive is empty
 * @param bases the GTID sets of the complete backups, oldest first
 */
export function computeArchiveStartPoint(
  archived: GtidSet | undefined,
  bases: readonly GtidSet[],
  { gtids: executed, purged }: PrimaryGtidState,
): ArchiveStartPoint {
  if (archived === undefined) {
    const isContinuedByLogs = (base: GtidSet): boolean =>
      containsGtidSet(base, purged) && containsGtidSet(executed, base);
    const archivedGtids = bases.find(isContinuedByLogs) ?? executed;
    return { archivedGtids, lostGtids: EMPTY_GTID_SET, rolledBackGtids: EMPTY_GTID_SET };
  }
  return {
    archivedGtids: archived,
    lostGtids: subtractGtidSet(purged, archived),
    rolledBackGtids: subtractGtidSet(archived, executed),
  };
}
