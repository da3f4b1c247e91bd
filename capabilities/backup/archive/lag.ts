/** How far the archive is behind, and from when on that is told. Pure. */
import type { Status } from "../../run/status/facts";
import type { FoundArchive } from "../../run/observedBackups";

/** Fewer intervals, or less time, are no news: a pod is replaced, a primary is elected, a store is busy. */
const LATE_INTERVALS = 10;
const LATE_MS = 300_000;
/** What is known to stand in its way may need a person. */
const TROUBLED_MS = 60_000;
/**
 * The same of what its pod says of the store: in a quiet hour the store's last mark is a minute and a half
 * old anyway.
 */
const UNSTORED_MS = 150_000;

/** Up to when it has the history, ms since 1970; undefined = it has none yet. */
export function reachedMs(
  { state }: Pick<FoundArchive, "state">,
  before: Status["backup"],
): number | undefined {
  // Before there is a backup nothing can be restored, and it may be up to date all the same.
  const current = state?.to ?? (state && state.problem === undefined ? state.at : before?.restorableTo);
  return current === undefined ? undefined : Date.parse(current);
}

/** Of a stopped cluster nothing is to be archived. */
export function lagMs(archive: FoundArchive, before: Status["backup"], now: Date): number {
  if (archive.rests) return 0;
  return Math.max(0, now.getTime() - (reachedMs(archive, before) ?? archive.sinceMs));
}

/**
 * Whether somebody should look after it. One that was made a moment ago, as after a stop, has time to catch
 * up.
 */
export function isLate(archive: FoundArchive, before: Status["backup"], now: Date): boolean {
  const sinceMs = Math.max(reachedMs(archive, before) ?? 0, archive.sinceMs);
  const usualMs = Math.max(LATE_INTERVALS * archive.intervalMs, LATE_MS);
  const isUnstored = archive.state?.problem !== undefined;
  const limitMs =
    archive.trouble !== undefined ? TROUBLED_MS : isUnstored ? Math.min(UNSTORED_MS, usualMs) : usualMs;
  return archive.rests !== true && now.getTime() - sinceMs > limitMs;
}
