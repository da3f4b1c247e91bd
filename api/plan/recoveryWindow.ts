/** Decides which times an archive can restore, and which backups that needs. */
import type { ArchiveGap } from "../wire/archiveState";
import type { ArchiveCheckpoint } from "../wire/archive";
import type { CommitStamp } from "../wire/timeline";
import { containsGtidSet, parseGtidSet, type GtidText } from "../mysql/gtid";
import { isDurable, selectLastBackups, type RecoverableBackup } from "./recoverable";

/** A physical backup or a snapshot in the same store as the binary log archive. */
export interface BaseBackup extends Omit<RecoverableBackup, "begunAt"> {
  readonly gtids: GtidText;
  /** Defaults to `endedAt`. */
  readonly begunAt?: string;
  readonly endedAt: string;
  readonly lastTransaction?: CommitStamp;
}

export interface BinlogArchiveOutline {
  /** The transactions committed before the first existing segment, or before the first future one. */
  readonly gtidsBefore: GtidText;
  /** Start time of the first segment's timeline. Absent for timeline 1. */
  readonly timelineStartedAt?: string;
  /** Oldest first. */
  readonly gaps: readonly ArchiveGap[];
  /** The segments that the store has lost, oldest first. */
  readonly holes?: readonly ArchiveGap[];
  readonly checkpoint?: ArchiveCheckpoint;
}

export interface RecoveryWindow {
  /** Start and end of the latest gap-free range that pruning keeps. Absent if there is none. */
  readonly from?: string;
  readonly to?: string;
  /** The latest gap that no backup covers. */
  readonly gap?: ArchiveGap;
  /** Paths of the backups needed to recover to any time after `since`, and to advance the window, oldest first. */
  readonly needs: readonly string[];
}

export const containsTransactions = (base: BaseBackup, gtids: GtidText): boolean =>
  containsGtidSet(parseGtidSet(base.gtids), parseGtidSet(gtids));

const parseTimeMs = (text: string): number => Date.parse(text);

/** A backup that began before a timeline started does not belong to it, whatever GTIDs it has. */
export const backupStartedAfter = (
  { begunAt, endedAt }: BaseBackup,
  startedAt: string | undefined,
): boolean => startedAt === undefined || parseTimeMs(begunAt ?? endedAt) >= parseTimeMs(startedAt);

/** The last transaction is dated by the primary, so a Job with a slow clock cannot make a backup seem old. */
export const backupEndedBy = ({ endedAt, lastTransaction }: BaseBackup, time: Date): boolean =>
  [endedAt, lastTransaction?.committedAt ?? endedAt].every((one) => parseTimeMs(one) <= time.getTime());

export const sortByEndTime = <B extends BaseBackup>(bases: readonly B[]): B[] =>
  [...bases].sort((a, b) => parseTimeMs(a.endedAt) - parseTimeMs(b.endedAt));

/** Returns the newest durable backup, whatever its timeline. If a wrong clock leaves doubt, there are several. */
export function selectLastDurableBases(bases: readonly BaseBackup[], now: Date): readonly BaseBackup[] {
  const described = bases.map((base) => ({ ...base, begunAt: base.begunAt ?? base.endedAt, base }));
  return [...selectLastBackups(described.filter(isDurable), now)].map(({ base }) => base);
}

/** Returns all gaps in order. The `after` of a gap is absent if nothing leads up to it. */
function mergeHolesIntoGaps({ gaps, holes = [] }: BinlogArchiveOutline): readonly ArchiveGap[] {
  const all = [...holes, ...gaps].sort((a, b) => a.number - b.number);
  const findHole = (gap: ArchiveGap | undefined): ArchiveGap | undefined =>
    gap && holes.find(({ firstMissing = 0, number }) => firstMissing <= gap.number && gap.number <= number);
  return all.map((gap, at) => {
    const hole = findHole(gap);
    if (hole === undefined) return gap;
    return { ...gap, after: hole === findHole(all[at - 1]) ? undefined : hole.after };
  });
}

/**
 * Computes the recoverable time range and the backups that it depends on. Recovery needs a backup that
 * finished before the target, and every segment since. The newest backup that finished by `since` covers all
 * later times up to the next gap. After a gap, coverage resumes with the oldest backup that contains the
 * missing transactions. The range starts earlier if the last durable backup does.
 */
export function computeRecoveryWindow(
  bases: readonly BaseBackup[],
  outline: BinlogArchiveOutline,
  since: Date,
): RecoveryWindow {
  const { gtidsBefore, checkpoint } = outline;
  const gaps = mergeHolesIntoGaps(outline);
  const byAge = sortByEndTime(bases);
  const durable = selectLastDurableBases(bases, new Date(checkpoint?.at ?? since));
  const forkBefore = (period: number): ArchiveGap | undefined =>
    gaps
      .slice(0, period)
      .filter(({ fork }) => fork !== undefined)
      .at(-1);
  const listBases = (period: number): readonly BaseBackup[] =>
    byAge.filter((base) => backupStartedAfter(base, forkBefore(period)?.until ?? outline.timelineStartedAt));
  const ends = [...gaps.map(({ after }) => after), checkpoint?.at];
  const periods = ends.flatMap((to, at) => {
    if (to === undefined) return [];
    const lost = gaps[at - 1]?.gtids ?? gtidsBefore;
    const leading = listBases(at).filter(
      (base) => parseTimeMs(base.endedAt) <= parseTimeMs(to) && containsTransactions(base, lost),
    );
    const covering = leading.filter((base) => backupEndedBy(base, since)).at(-1) ?? leading[0];
    if (covering === undefined) return [];
    const first = leading.find((base) => base === covering || durable.includes(base)) ?? covering;
    // Retention may keep only a newer dump, to which no binary logs can be applied.
    const later =
      covering.isGuest || covering.isSnapshot ? leading.filter((base) => durable.includes(base)) : [];
    // If retention deleted every later backup before it was old enough to take over, nothing would ever be pruned.
    const isAdvancing = at === ends.length - 1 && backupEndedBy(covering, since);
    const successor = isAdvancing ? leading.slice(leading.indexOf(covering) + 1).slice(0, 1) : [];
    return [{ to, needed: [first, covering, ...successor, ...later] }];
  });
  const last = periods.at(-1);
  // No new backup can close a gap in an earlier timeline.
  const currentFork = forkBefore(gaps.length);
  const open = gaps
    .slice(currentFork ? gaps.indexOf(currentFork) : 0)
    .filter(({ gtids }) => !listBases(gaps.length).some((base) => containsTransactions(base, gtids)))
    .at(-1);
  const needed = periods
    .filter((period) => period === last || parseTimeMs(period.to) >= since.getTime())
    .flatMap((period) => period.needed);
  const hole = open && outline.holes?.find(({ number }) => number === open.number && !open.fork);
  return {
    ...(last && { from: last.needed[0]?.endedAt, to: last.to }),
    ...(open && { gap: hole ?? open }),
    needs: [...new Set(needed.map(({ path }) => path))],
  };
}
