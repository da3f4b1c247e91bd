/** Derives the recovery window, the gaps and the required backups that the archiver reports. Pure. */
import {
  backupEndedBy,
  computeRecoveryWindow,
  containsTransactions,
  sortByEndTime,
  type BaseBackup,
  type BinlogArchiveOutline,
} from "../../api/plan/recoveryWindow";
import type { ArchiveGap, ArchiveState } from "../../api/wire/archiveState";
import {
  buildArchiveOutline,
  listTimelineStarts,
  type ArchiveProgress,
} from "../repository/archive/archiveProgress";
import type { StoredBaseBackup } from "./baseBackups";

type WindowReport = Pick<ArchiveState, "from" | "to" | "gap" | "hole" | "needs" | "timelineStarts">;

/**
 * The window counts only what is intact. The required backups also include those that would be required if nothing
 * were damaged, so that a lost object releases none of them to retention.
 */
export function reportRecoveryWindow(
  bases: readonly StoredBaseBackup[],
  progress: ArchiveProgress,
  since: Date,
): WindowReport {
  const outline = buildArchiveOutline(progress);
  const { holes = [] } = outline;
  const intact = bases.filter(({ isIntact }) => isIntact);
  const start = intact.length === 0 ? [] : describeMissingStart(progress, outline);
  const window = computeRecoveryWindow(intact, { ...outline, holes: [...start, ...holes] }, since);
  const needs = new Set([
    ...window.needs,
    ...[intact, bases].flatMap((some) => computeRecoveryWindow(some, { ...outline, holes: [] }, since).needs),
    ...((progress.firstSegment?.number ?? 1) > 1 ? selectBaseAtStart(bases, since) : []).map(
      ({ path }) => path,
    ),
  ]);
  const hole = holes.filter((one) => isWithinPeriod(one, intact, since)).at(-1);
  return {
    ...window,
    ...(hole && { hole }),
    needs: sortByEndTime(bases).flatMap(({ path }) => (needs.has(path) ? [path] : [])),
    timelineStarts: listTimelineStarts(progress),
  };
}

/**
 * Segments that are gone from the start without a trace may have been pruned or lost. Pruning leaves a backup that
 * contains them, so they are reported only if there is none.
 */
function describeMissingStart(
  { firstSegment }: ArchiveProgress,
  { gtidsBefore, holes = [] }: BinlogArchiveOutline,
): readonly ArchiveGap[] {
  if (firstSegment === undefined) return [];
  const { number, firstCommit } = firstSegment;
  if (number === 1 || (holes[0]?.firstMissing ?? Infinity) <= number) return [];
  return [{ gtids: gtidsBefore, until: firstCommit, number, firstMissing: 1 }];
}

/** Returns the backup that would cover `since`, even if the first segments after it are missing. */
function selectBaseAtStart(bases: readonly BaseBackup[], since: Date): readonly BaseBackup[] {
  const byAge = sortByEndTime(bases);
  const old = byAge.filter((base) => backupEndedBy(base, since));
  return old.length > 0 ? old.slice(-1) : byAge.slice(0, 1);
}

/** A hole costs nothing if the backup that covers `since` comes after it. */
function isWithinPeriod({ gtids, after }: ArchiveGap, bases: readonly BaseBackup[], since: Date): boolean {
  return selectBaseAtStart(bases, since).some(
    (base) => !containsTransactions(base, gtids) || Date.parse(base.endedAt) < Date.parse(after ?? ""),
  );
}
