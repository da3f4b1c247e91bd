/** Pure functions that decide where archiving starts or resumes. */
import type { ArchivedPiece } from "../../api/wire/archive";
import type { ForkCause } from "../../api/wire/archiveState";
import type { CommitStamp, Timeline } from "../../api/wire/timeline";
import {
  containsGtid,
  EMPTY,
  parseGtidSet,
  subtractGtid,
  unionGtid,
  type GtidSet,
} from "../../api/mysql/gtid";

/** Returns every GTID that the archive accounts for up to and including this segment, gaps included. */
export const knownAfter = ({ before, lost = "", gtids }: ArchivedPiece): GtidSet =>
  [before, lost, gtids].map(parseGtidSet).reduce(unionGtid);

export interface Primary {
  /** The transactions that the primary has committed. */
  readonly gtids: GtidSet;
  /** The transactions that are no longer in its binary logs. */
  readonly purged: GtidSet;
}

export interface Beginning {
  readonly before: GtidSet;
  /** A gap after `before`, which the next segment records. */
  readonly lost: GtidSet;
  /** Archived transactions that the primary does not have. If there are any, the timeline cannot continue. */
  readonly undone: GtidSet;
  /** The last archived transaction or, where a timeline starts, the last one before it. */
  readonly previous?: CommitStamp;
  /** No member could confirm the last archived transaction, so the gap after it must not be filled. */
  readonly isUnverified?: boolean;
  /** The next segment starts this timeline. */
  readonly fork?: { readonly timeline: Timeline; readonly cause: ForkCause };
}

/**
 * @param known the archived transactions, or undefined if the archive is empty
 * @param bases the GTID sets of the complete backups, oldest first
 */
export function beginningOf(
  known: GtidSet | undefined,
  bases: readonly GtidSet[],
  { gtids: executed, purged }: Primary,
): Beginning {
  if (known === undefined) {
    const leadsOn = (base: GtidSet): boolean => containsGtid(base, purged) && containsGtid(executed, base);
    return { before: bases.find(leadsOn) ?? executed, lost: EMPTY, undone: EMPTY };
  }
  return { before: known, lost: subtractGtid(purged, known), undone: subtractGtid(known, executed) };
}
