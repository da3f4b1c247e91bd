/**
 * Shared timer for frequent polls. Waking an idle process costs more CPU than a typical poll, so polls are
 * batched.
 */

export const GLANCE_MS = 200;

const byPeriod = new Map<number, { readonly looks: Set<() => void>; readonly timer: NodeJS.Timeout }>();

/** Calls `look` every `everyMs`, the first time within that. Returns the end of it. */
export function glance(look: () => void, everyMs = GLANCE_MS): () => void {
  const looks = byPeriod.get(everyMs)?.looks ?? new Set();
  const timer =
    byPeriod.get(everyMs)?.timer ?? setInterval(() => looks.forEach((one) => one()), everyMs).unref();
  byPeriod.set(everyMs, { looks: looks.add(look), timer });
  return () => {
    if (!looks.delete(look) || looks.size > 0) return;
    clearInterval(timer);
    byPeriod.delete(everyMs);
  };
}
