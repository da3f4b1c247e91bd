/** Where an archive begins, or goes on. Pure. */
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

/** All that the archive knows of when this piece is there. */
export const knownAfter = ({ before, lost = "", gtids }: ArchivedPiece): GtidSet =>
  [before, lost, gtids].map(parseGtidSet).reduce(unionGtid);

export interface Primary {
  /** All that it has committed. */
  readonly gtids: GtidSet;
  /** What its binary logs no longer have. */
  readonly purged: GtidSet;
}

export interface Beginning {
  readonly before: GtidSet;
  /** A hole behind `before`: the next piece says it. */
  readonly lost: GtidSet;
  /** Archived transactions that the primary does not have. If there are any, the timeline cannot continue. */
  readonly undone: GtidSet;
  /** The last archived transaction or, where a timeline starts, the last one before it. */
  readonly previous?: CommitStamp;
  /** No member could confirm the last archived transaction, so the gap after it must not be filled. */
  readonly isUnverified?: boolean;
  /** The next piece starts this timeline. */
  readonly fork?: { readonly timeline: Timeline; readonly cause: ForkCause };
}

/**
 * @param known what is archived; undefined = nothing yet
 * @param bases what the complete backups hold, oldest first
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
