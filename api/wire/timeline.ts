/**
 * How backups and archived binary logs identify the history that they belong to. A server whose volume was
 * rolled back assigns the same GTIDs to different transactions, so GTIDs alone do not (docs/adr/0044).
 */

/** Identifies one transaction, and with it the history up to that transaction. */
export interface CommitStamp {
  readonly gtid: string;
  /** Its `original_commit_timestamp`, which is the same on every member, as 2026-11-21T02:30:00.123456Z. */
  readonly committedAt: string;
}

/** A run of segments that belong to one history. Timeline 1 is implicit: its segments name no timeline. */
export interface ArchiveTimeline {
  readonly id: number;
  /** When the archiver started it, by the primary's clock. */
  readonly startedAt: string;
}

export const getTimelineId = (segment?: { readonly timeline?: ArchiveTimeline }): number =>
  segment?.timeline?.id ?? 1;
