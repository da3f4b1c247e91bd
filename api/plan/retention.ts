/** Decides which backups have expired, and which backups point-in-time recovery still needs. */
import type { ArchiveGap } from "../wire/archiveState";
import type { ArchiveReached } from "../wire/archive";
import type { Retention } from "../wire/backups";
import type { CommitStamp } from "../wire/timeline";
import { containsGtid, parseGtidSet, type GtidText } from "../mysql/gtid";

/** A backup that succeeded. */
export interface KeptBackup {
  readonly path: string;
  readonly begunAt: Date;
  /** A pinned backup is kept regardless of its age. */
  readonly pinned?: boolean;
}

export interface Expired {
  /** Oldest first. */
  readonly backups: readonly string[];
}

const DAY_MS = 86_400_000;

/** Maps a time to its period in UTC. The weekly offset is needed because 1 January 1970 was a Thursday. */
const PERIODS = {
  daily: (at: Date) => String(Math.floor(at.getTime() / DAY_MS)),
  weekly: (at: Date) => String(Math.floor((at.getTime() / DAY_MS + 3) / 7)),
  monthly: (at: Date) => at.toISOString().slice(0, 7),
} as const;

/** Returns the newest backup in each of the last `count` periods that contain a backup. */
function newestOfEach(
  newestFirst: readonly KeptBackup[],
  periodOf: (at: Date) => string,
  count: number,
): readonly KeptBackup[] {
  const first = new Map<string, KeptBackup>();
  for (const one of newestFirst) {
    const period = periodOf(one.begunAt);
    if (!first.has(period)) first.set(period, one);
  }
  return [...first.values()].slice(0, count);
}

/**
 * Returns the backups that may be deleted. A backup is kept if it is pinned, among the newest `last`, younger
 * than `forMs`, or the newest of a retained day, week or month. The newest backup is always kept, because it
 * may be the only good one for a long time.
 */
export function expired(backups: readonly KeptBackup[], rules: Retention, now: Date): Expired {
  if (Object.values(rules).every((rule) => rule === undefined)) return { backups: [] };
  const { last, forMs } = rules;
  const newestFirst = [...backups].sort(
    (a, b) => b.begunAt.getTime() - a.begunAt.getTime() || (a.path < b.path ? 1 : -1),
  );
  const periods = (["daily", "weekly", "monthly"] as const).flatMap((each) =>
    newestOfEach(newestFirst, PERIODS[each], rules[each] ?? 0),
  );
  const stays = (one: KeptBackup, at: number): boolean =>
    at < Math.max(1, last ?? 0) ||
    one.pinned === true ||
    now.getTime() - one.begunAt.getTime() < (forMs ?? 0) ||
    periods.includes(one);
  return {
    backups: newestFirst
      .filter((one, at) => !stays(one, at))
      .map(({ path }) => path)
      .reverse(),
  };
}

/** A full backup in the same store as the binary log archive. */
export interface Base {
  readonly path: string;
  readonly gtids: GtidText;
  /** Defaults to `endedAt`. */
  readonly begunAt?: string;
  readonly endedAt: string;
  readonly lastTransaction?: CommitStamp;
}

export interface Outline {
  /** The transactions committed before the first existing segment, or before the first future one. */
  readonly begins: GtidText;
  /** Start time of the first segment's timeline. Absent for timeline 1. */
  readonly startedAt?: string;
  /** Oldest first. */
  readonly gaps: readonly ArchiveGap[];
  readonly reached?: ArchiveReached;
}

export interface Window {
  /** Start and end of the latest gap-free range. Absent if point-in-time recovery is not possible. */
  readonly from?: string;
  readonly to?: string;
  /** The latest gap that no backup covers. */
  readonly gap?: ArchiveGap;
  /** Paths of the backups needed to recover to any time after `since`, oldest first. */
  readonly needs: readonly string[];
}

const holds = (base: Base, gtids: GtidText): boolean =>
  containsGtid(parseGtidSet(base.gtids), parseGtidSet(gtids));

const time = (text: string): number => Date.parse(text);

/** A backup that began before a timeline started does not belong to it, whatever GTIDs it has. */
export const beganAfter = ({ begunAt, endedAt }: Base, startedAt: string | undefined): boolean =>
  startedAt === undefined || time(begunAt ?? endedAt) >= time(startedAt);

/**
 * Computes the recoverable time range and the backups that it depends on. Recovery needs a backup that
 * finished before the target, and every segment since. The newest backup that finished by `since` covers all
 * later times up to the next gap. After a gap, coverage resumes with the oldest backup that contains the
 * missing transactions.
 */
export function windowOf(bases: readonly Base[], outline: Outline, since: Date): Window {
  const { begins, gaps, reached } = outline;
  const byAge = [...bases].sort((a, b) => time(a.endedAt) - time(b.endedAt));
  const forkBefore = (stretch: number): ArchiveGap | undefined =>
    gaps
      .slice(0, stretch)
      .filter(({ fork }) => fork !== undefined)
      .at(-1);
  const basesOf = (stretch: number): readonly Base[] =>
    byAge.filter((base) => beganAfter(base, forkBefore(stretch)?.until ?? outline.startedAt));
  const ends = [...gaps.map(({ after }) => after), reached?.at];
  const stretches = ends.map((to, at) => {
    const lost = gaps[at - 1]?.gtids ?? begins;
    const leads = (base: Base): boolean =>
      to !== undefined && time(base.endedAt) <= time(to) && holds(base, lost);
    return { to, leading: basesOf(at).filter(leads) };
  });
  const last = stretches.filter(({ leading }) => leading.length > 0).at(-1);
  // No new backup can close a gap in an earlier timeline.
  const open = gaps
    .filter(({ number }) => number >= (forkBefore(gaps.length)?.number ?? 0))
    .filter(({ gtids }) => !basesOf(gaps.length).some((base) => holds(base, gtids)))
    .at(-1);
  const needed = stretches
    .filter(({ to }, at) => at === gaps.length || (to !== undefined && time(to) >= since.getTime()))
    .flatMap(({ leading }) => {
      const old = leading.filter(({ endedAt }) => time(endedAt) <= since.getTime());
      return old.at(-1) ?? leading[0] ?? [];
    });
  return {
    ...(last && { from: last.leading[0]?.endedAt, to: last.to }),
    ...(open && { gap: open }),
    needs: [...new Set(needed.map(({ path }) => path))],
  };
}
