/** Computes how long to wait before restarting a crashed agent. */

export interface BackOff {
  readonly delayMs: number;
}

/** The first restart is immediate, because a primary's lease is running out. Later delays double. */
export const FIRST: BackOff = { delayMs: 0 };
const LEAST_MS = 100;
const MOST_MS = 5_000;
/** An agent that ran for this long resets the backoff. */
const HEALTHY_MS = 10_000;

export function onAgentExit(
  previous: BackOff,
  livedMs: number,
): { readonly waitMs: number; readonly next: BackOff } {
  const waitMs = livedMs >= HEALTHY_MS ? 0 : previous.delayMs;
  return { waitMs, next: { delayMs: Math.min(MOST_MS, Math.max(LEAST_MS, waitMs * 2)) } };
}
