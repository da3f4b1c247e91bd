/** Computes the archive lag and decides when to report it. Pure. */
import type { ClusterStatus } from "../../core/reconciler/statusFacts";
import type { ObservedArchiver } from "../../core/reconciler/observedBackups";

/** A shorter lag is normal while a pod is replaced, a primary is elected or the store is busy. */
const MAX_LAG_INTERVALS = 10;
const MAX_LAG_MS = 300_000;
/** A known blocker may need an administrator, so it is reported sooner. */
const MAX_LAG_WHEN_BLOCKED_MS = 60_000;
/**
 * Applies when the archiver itself reports an error. It is longer because an idle cluster's latest checkpoint
 * is normally up to 90 seconds old.
 */
const MAX_LAG_WHEN_FAILING_MS = 150_000;

/** Returns the Unix time in milliseconds up to which commits are archived, or undefined if none are. */
export function getArchivedUntilMs(
  { state }: Pick<ObservedArchiver, "state">,
  before: ClusterStatus["backup"],
): number | undefined {
  // Before the first backup there is no recovery window, but the archive can still be up to date.
  const current = state?.to ?? (state && state.problem === undefined ? state.at : before?.restorableTo);
  return current === undefined ? undefined : Date.parse(current);
}

/** Returns the highest lag that is normal for the configured upload interval. */
export const computeArchiveLagLimitMs = ({ intervalMs }: ObservedArchiver): number =>
  Math.max(MAX_LAG_INTERVALS * intervalMs, MAX_LAG_MS);

/** A stopped cluster has nothing to archive, so its lag is zero. */
export function computeArchiveLagMs(
  archive: ObservedArchiver,
  before: ClusterStatus["backup"],
  now: Date,
): number {
  if (archive.isStopped) return 0;
  return Math.max(0, now.getTime() - (getArchivedUntilMs(archive, before) ?? archive.sinceMs));
}

/**
 * Returns whether the lag needs attention. A new archiver, for example after a stop, gets time to catch up.
 */
export function isArchiveBehind(
  archive: ObservedArchiver,
  before: ClusterStatus["backup"],
  now: Date,
): boolean {
  const sinceMs = Math.max(getArchivedUntilMs(archive, before) ?? 0, archive.sinceMs);
  const usualMs = computeArchiveLagLimitMs(archive);
  const isUnstored = archive.state?.problem !== undefined;
  const limitMs =
    archive.problem !== undefined
      ? MAX_LAG_WHEN_BLOCKED_MS
      : isUnstored
        ? Math.min(MAX_LAG_WHEN_FAILING_MS, usualMs)
        : usualMs;
  return archive.isStopped !== true && now.getTime() - sinceMs > limitMs;
}
