/**
 * Shared timer for frequent polls. Waking an idle process costs more CPU than a typical poll, so polls are
 * batched.
 */

export const SHARED_POLL_INTERVAL_MS = 200;

const timersByInterval = new Map<
  number,
  { readonly polls: Set<() => void>; readonly timer: NodeJS.Timeout }
>();

/** Calls `poll` at each interval; the first call may come sooner. Returns a function that stops polling. */
export function pollOnSharedTimer(poll: () => void, intervalMs = SHARED_POLL_INTERVAL_MS): () => void {
  const polls = timersByInterval.get(intervalMs)?.polls ?? new Set();
  const timer =
    timersByInterval.get(intervalMs)?.timer ??
    setInterval(() => polls.forEach((run) => run()), intervalMs).unref();
  timersByInterval.set(intervalMs, { polls: polls.add(poll), timer });
  return () => {
    if (!polls.delete(poll) || polls.size > 0) return;
    clearInterval(timer);
    timersByInterval.delete(intervalMs);
  };
}
