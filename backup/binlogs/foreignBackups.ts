/**
 * Finds backups of a history that the archive does not have. They must not count towards the restorable
 * window, nor decide which segments are deleted (docs/adr/0044).
 */
import { hasGtid } from "../../api/mysql/gtid";
import { beganAfter, windowOf, type Base } from "../../api/plan/retention";
import type { History } from "../replay/history";
import { containsCommit, isOvertaken, timelineAt, timelinesOf, type Timelines } from "../replay/timelines";
import { NoObject, StoreError } from "../store/store";
import { outlineOf, type ArchiveProgress } from "./archiveProgress";
import { knownAfter } from "./beginning";

function isStoreUnavailable(error: unknown): boolean {
  if (error instanceof StoreError) return !(error instanceof NoObject);
  return error instanceof Error && isStoreUnavailable(error.cause);
}

export class ForeignBackups {
  /**
   * Results by backup path. A check may read a whole segment, so each backup is checked once, and only when
   * it is relied on.
   */
  private readonly isForeign = new Map<string, boolean>();

  /** Checks the backups that the window relies on. */
  async check(
    bases: readonly Base[],
    progress: ArchiveProgress,
    since: Date,
    openArchive: () => Promise<History>,
  ): Promise<void> {
    const { last } = progress;
    if (last === undefined) return;
    let timelines: Timelines | undefined;
    for (;;) {
      const candidates = this.exclude(bases, progress);
      const { needs, from } = windowOf(candidates, outlineOf(progress), since);
      const base = candidates.find(
        ({ path, endedAt, lastTransaction }) =>
          (needs.includes(path) || endedAt === from) &&
          !this.isForeign.has(path) &&
          lastTransaction !== undefined &&
          hasGtid(knownAfter(last), lastTransaction.gtid),
      );
      if (base?.lastTransaction === undefined) return;
      timelines ??= await timelinesOf(await openArchive());
      const timeline = timelineAt(timelines, base.begunAt ?? base.endedAt) ?? timelines[0];
      const isContained = await containsCommit(timeline, base.lastTransaction).catch((error: unknown) => {
        if (isStoreUnavailable(error)) throw error;
        // An old segment that is damaged or uses a previous key must not stop new segments from being
        // archived.
        return undefined;
      });
      this.isForeign.set(base.path, isContained === false);
    }
  }

  /** The backups that are not known to be foreign. */
  exclude(bases: readonly Base[], { last }: ArchiveProgress): readonly Base[] {
    const startedAt = last?.timeline?.startedAt;
    return bases.filter(
      (base) =>
        this.isForeign.get(base.path) !== true && !(beganAfter(base, startedAt) && isOvertaken(last, base)),
    );
  }
}
