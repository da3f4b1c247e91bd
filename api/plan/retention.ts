import type { BackupRetentionPolicy } from "../wire/backups";
import { MAX_CLOCK_SKEW_MS } from "./recoverable";

/** A backup that succeeded. */
export interface RetentionCandidate {
  readonly path: string;
  readonly begunAt: Date;
  /** A pinned backup is kept regardless of its age. */
  readonly pinned?: boolean;
}

export interface ExpiredBackups {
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
function selectNewestPerPeriod(
  newestFirst: readonly RetentionCandidate[],
  getPeriod: (at: Date) => string,
  count: number,
): readonly RetentionCandidate[] {
  const first = new Map<string, RetentionCandidate>();
  for (const backup of newestFirst) {
    const period = getPeriod(backup.begunAt);
    if (!first.has(period)) first.set(period, backup);
  }
  return [...first.values()].slice(0, count);
}

/**
 * Returns the backups that may be deleted. A backup is kept if it is pinned, among the newest `last`, younger
 * than `forMs`, or the newest of a retained day, week or month. The newest backup is always kept, because it
 * may be the only good one for a long time. A backup that is dated in the future is kept, and is not counted.
 */
export function selectExpiredBackups(
  backups: readonly RetentionCandidate[],
  rules: BackupRetentionPolicy,
  now: Date,
): ExpiredBackups {
  if (Object.values(rules).every((rule) => rule === undefined)) return { backups: [] };
  const { last, forMs } = rules;
  const newestFirst = backups
    .filter(({ begunAt }) => begunAt.getTime() <= now.getTime() + MAX_CLOCK_SKEW_MS)
    .sort((a, b) => b.begunAt.getTime() - a.begunAt.getTime() || (a.path < b.path ? 1 : -1));
  const periods = (["daily", "weekly", "monthly"] as const).flatMap((each) =>
    selectNewestPerPeriod(newestFirst, PERIODS[each], rules[each] ?? 0),
  );
  const isRetained = (backup: RetentionCandidate, at: number): boolean =>
    at < Math.max(1, last ?? 0) ||
    backup.pinned === true ||
    now.getTime() - backup.begunAt.getTime() < (forMs ?? 0) ||
    periods.includes(backup);
  return {
    backups: newestFirst
      .filter((backup, at) => !isRetained(backup, at))
      .map(({ path }) => path)
      .reverse(),
  };
}
