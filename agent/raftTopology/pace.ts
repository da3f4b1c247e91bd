/**
 * How long commits may wait, so that writers keep half of their commits a second. That depends on them: 32
 * writers of different rows bear 20 ms, those of one row no more than a commit took anyway. So the delay
 * begins with what even these bear, and grows as far as the count of commits allows. Pure.
 */

/** Over which the undisturbed rate is counted, and each delay tried. */
const [FREE_MS, STEP_MS] = [350, 150];
const DELAY_MAX_MS = 50;
/** Commits a millisecond. Fewer are not what keeps a replica behind, and too few to count. */
const RATE_MIN = 0.1;

export interface Count {
  readonly at: number;
  readonly commits: number;
}

export interface Pace {
  /** Since when it has this delay. */
  readonly from: Count;
  /** Commits a millisecond without one; undefined = being counted. */
  readonly free?: number;
  readonly delayMs: number;
}

export function paceAfter(pace: Pace | undefined, count: Count): Pace {
  if (pace === undefined) return { from: count, delayMs: 0 };
  const { from, free, delayMs } = pace;
  if (count.at - from.at < (free === undefined ? FREE_MS : STEP_MS)) return pace;
  const rate = (count.commits - from.commits) / (count.at - from.at);
  if (free === undefined)
    return rate < RATE_MIN ? { from: count, delayMs: 0 } : { from: count, free: rate, delayMs: 1 / rate };
  // If the time lost for each commit grows as the delay does, this one leaves them half.
  const growth = rate < free ? Math.min(2, rate / (free - rate)) : 2;
  return { from: count, free, delayMs: Math.min(DELAY_MAX_MS, Math.max(1 / free, delayMs * growth)) };
}
