import pTimeout from "p-timeout";

/** Rejects with `createError()` after `limitMs`. The work is not cancelled. */
export const withTimeout = <T>(work: Promise<T>, limitMs: number, createError: () => Error): Promise<T> =>
  pTimeout(work, { milliseconds: Math.max(1, limitMs), fallback: () => Promise.reject(createError()) });

/**
 * Starts a time budget that several waits share, and returns a getter for the remaining milliseconds. The
 * getter never returns 0, so the last wait fails with its own timeout error.
 */
export function startTimeBudget(limitMs: number): () => number {
  const endsAt = performance.now() + limitMs;
  return () => Math.max(1, endsAt - performance.now());
}
