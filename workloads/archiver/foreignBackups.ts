/**
 * Finds backups of a history that the archive does not have. They must not count towards the restorable
 * window, nor decide which segments are deleted (docs/adr/0044).
 */
import { hasGtid } from "../../api/mysql/gtid";
import {
  backupStartedAfter,
  computeRecoveryWindow,
  selectLastDurableBases,
  type BaseBackup,
} from "../../api/plan/recoveryWindow";
import type { ArchiveHistory } from "../repository/archive/history";
import {
  timelineContainsCommit,
  isBackupRolledBack,
  findTimelineAtTime,
  splitArchiveIntoTimelines,
  type ArchiveTimelines,
} from "../repository/archive/timelines";
import { ObjectNotFoundError, StoreError } from "../store/store";
import { buildArchiveOutline, type ArchiveProgress } from "../repository/archive/archiveProgress";
import { getGtidsAfterSegment } from "../repository/archive/startPoint";

function isStoreUnavailable(error: unknown): boolean {
  if (error instanceof StoreError) return !(error instanceof ObjectNotFoundError);
  return error instanceof Error && isStoreUnavailable(error.cause);
}

export class ForeignBackupDetector {
  /**
   * Results by backup path. A check may read a whole segment, so each backup is checked once, and only when
   * it is relied on.
   */
  private readonly isForeignByPath = new Map<string, boolean>();

  /** Checks the backups that the window and pruning rely on. */
  async check(
    bases: readonly BaseBackup[],
    progress: ArchiveProgress,
    since: Date,
    openArchive: () => Promise<ArchiveHistory>,
  ): Promise<void> {
    const { lastSegment } = progress;
    if (lastSegment === undefined) return;
    let timelines: ArchiveTimelines | undefined;
    for (;;) {
      const candidates = this.excludeForeign(bases, progress);
      const outline = buildArchiveOutline(progress);
      const reliedOn = [
        ...computeRecoveryWindow(candidates, outline, since).needs,
        ...computeRecoveryWindow(candidates, { ...outline, holes: [] }, since).needs,
        ...selectLastDurableBases(
          candidates,
          new Date(progress.lastCheckpoint?.at ?? lastSegment.lastCommit),
        ).map(({ path }) => path),
      ];
      const base = candidates.find(
        ({ path, lastTransaction }) =>
          reliedOn.includes(path) &&
          !this.isForeignByPath.has(path) &&
          lastTransaction !== undefined &&
          hasGtid(getGtidsAfterSegment(lastSegment), lastTransaction.gtid),
      );
      if (base?.lastTransaction === undefined) return;
      let isContained: boolean | undefined;
      try {
        timelines ??= await splitArchiveIntoTimelines(await openArchive());
        const timeline = findTimelineAtTime(timelines, base.begunAt ?? base.endedAt) ?? timelines[0];
        isContained = await timelineContainsCommit(timeline, base.lastTransaction);
      } catch (error) {
        // An old segment that is damaged or uses a previous key must not stop new segments from being archived.
        if (isStoreUnavailable(error)) throw error;
      }
      this.isForeignByPath.set(base.path, isContained === false);
    }
  }

  excludeForeign<B extends BaseBackup>(bases: readonly B[], { lastSegment }: ArchiveProgress): readonly B[] {
    const startedAt = lastSegment?.timeline?.startedAt;
    return bases.filter(
      (base) =>
        this.isForeignByPath.get(base.path) !== true &&
        !(backupStartedAfter(base, startedAt) && isBackupRolledBack(lastSegment, base)),
    );
  }
}
