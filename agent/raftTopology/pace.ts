/**
 * Finds the commit delay that halves write throughput. That depends on the workload: 32 writers of different
 * rows tolerate 20 ms, whereas writers of a single row tolerate only the duration of one commit. The delay
 * therefore starts at the value for a single row and grows as far as the measured commit rate allows.
 */

/** How long the unthrottled rate is measured, and how long each delay is tried. */
const [FREE_MS, STEP_MS] = [350, 150];
const DELAY_MAX_MS = 50;
/** A lower rate cannot be the cause of a replica's lag, and is too low to measure. */
const RATE_MIN = 0.1;

export interface Count {
  readonly at: number;
  readonly commits: number;
}

export interface Pace {
  /** The sample at which the current delay started. */
  readonly from: Count;
  /** The unthrottled commits per millisecond. Undefined while it is being measured. */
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
  // If the time lost per commit is proportional to the delay, this factor halves the throughput.
  const growth = rate < free ? Math.min(2, rate / (free - rate)) : 2;
  return { from: count, free, delayMs: Math.min(DELAY_MAX_MS, Math.max(1 / free, delayMs * growth)) };
}
