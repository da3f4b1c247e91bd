/** Decides which times an archive can restore, and which backups that needs. */
import type { ArchiveGap } from "../wire/archiveState";
import type { ArchiveCheckpoint } from "../wire/archive";
import type { CommitStamp } from "../wire/timeline";
import { containsGtidSet, parseGtidSet, type GtidText } from "../mysql/gtid";

/** A full backup in the same store as the binary log archive. */
export interface BaseBackup {
  readonly path: string;
  readonly gtids: GtidText;
  /** Defaults to `endedAt`. */
  readonly begunAt?: string;
  readonly endedAt: string;
  readonly lastTransaction?: CommitStamp;
}

export interface BinlogArchiveOutline {
  /** The transactions committed before the first existing segment, or before the first future one. */
  readonly begins: GtidText;
  /** Start time of the first segment's timeline. Absent for timeline 1. */
  readonly startedAt?: string;
  /** Oldest first. */
  readonly gaps: readonly ArchiveGap[];
  readonly reached?: ArchiveCheckpoint;
}

export interface RecoveryWindow {
  /** Start and end of the latest gap-free range. Absent if point-in-time recovery is not possible. */
  readonly from?: string;
  readonly to?: string;
  /** The latest gap that no backup covers. */
  readonly gap?: ArchiveGap;
  /** Paths of the backups needed to recover to any time after `since`, oldest first. */
  readonly needs: readonly string[];
}

const containsTransactions = (base: BaseBackup, gtids: GtidText): boolean =>
  containsGtidSet(parseGtidSet(base.gtids), parseGtidSet(gtids));

const parseTimeMs = (text: string): number => Date.parse(text);

/** A backup that began before a timeline started does not belong to it, whatever GTIDs it has. */
export const backupStartedAfter = (
  { begunAt, endedAt }: BaseBackup,
  startedAt: string | undefined,
): boolean => startedAt === undefined || parseTimeMs(begunAt ?? endedAt) >= parseTimeMs(startedAt);

/**
 * Computes the recoverable time range and the backups that it depends on. Recovery needs a backup that
 * finished before the target, and every segment since. The newest backup that finished by `since` covers all
 * later times up to the next gap. After a gap, coverage resumes with the oldest backup that contains the
 * missing transactions.
 */
export function computeRecoveryWindow(
  bases: readonly BaseBackup[],
  outline: BinlogArchiveOutline,
  since: Date,
): RecoveryWindow {
  const { begins, gaps, reached } = outline;
  const byAge = [...bases].sort((a, b) => parseTimeMs(a.endedAt) - parseTimeMs(b.endedAt));
  const forkBefore = (stretch: number): ArchiveGap | undefined =>
    gaps
      .slice(0, stretch)
      .filter(({ fork }) => fork !== undefined)
      .at(-1);
  const basesOf = (stretch: number): readonly BaseBackup[] =>
    byAge.filter((base) => backupStartedAfter(base, forkBefore(stretch)?.until ?? outline.startedAt));
  const ends = [...gaps.map(({ after }) => after), reached?.at];
  const stretches = ends.map((to, at) => {
    const lost = gaps[at - 1]?.gtids ?? begins;
    const coversRange = (base: BaseBackup): boolean =>
      to !== undefined && parseTimeMs(base.endedAt) <= parseTimeMs(to) && containsTransactions(base, lost);
    return { to, leading: basesOf(at).filter(coversRange) };
  });
  const last = stretches.filter(({ leading }) => leading.length > 0).at(-1);
  // No new backup can close a gap in an earlier timeline.
  const open = gaps
    .filter(({ number }) => number >= (forkBefore(gaps.length)?.number ?? 0))
    .filter(({ gtids }) => !basesOf(gaps.length).some((base) => containsTransactions(base, gtids)))
    .at(-1);
  const needed = stretches
    .filter(({ to }, at) => at === gaps.length || (to !== undefined && parseTimeMs(to) >= since.getTime()))
    .flatMap(({ leading }) => {
      const old = leading.filter(({ endedAt }) => parseTimeMs(endedAt) <= since.getTime());
      return old.at(-1) ?? leading[0] ?? [];
    });
  return {
    ...(last && { from: last.leading[0]?.endedAt, to: last.to }),
    ...(open && { gap: open }),
    needs: [...new Set(needed.map(({ path }) => path))],
  };
}
