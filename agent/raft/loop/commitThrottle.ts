/**
 * Finds the commit delay that halves write throughput. That depends on the workload: 32 writers of different
 * rows tolerate 20 ms, whereas writers of a single row tolerate only the duration of one commit. The delay
 * therefore starts at the value for a single row and grows as far as the measured commit rate allows.
 */

/** How long the unthrottled rate is measured, and how long each delay is tried. */
const [BASELINE_MS, STEP_MS] = [350, 150];
const MAX_DELAY_MS = 50;
/** A lower rate cannot be the cause of a replica's lag, and is too low to measure. */
const MIN_COMMITS_PER_MS = 0.1;

export interface CommitCountSample {
  readonly at: number;
  readonly commits: number;
}

export interface CommitThrottle {
  /** The sample at which the current delay started. */
  readonly from: CommitCountSample;
  /** The unthrottled commits per millisecond. Undefined while it is being measured. */
  readonly free?: number;
  readonly delayMs: number;
}

export function adjustCommitThrottle(
  throttle: CommitThrottle | undefined,
  sample: CommitCountSample,
): CommitThrottle {
  if (throttle === undefined) return { from: sample, delayMs: 0 };
  const { from, free, delayMs } = throttle;
  if (sample.at - from.at < (free === undefined ? BASELINE_MS : STEP_MS)) return throttle;
  const rate = (sample.commits - from.commits) / (sample.at - from.at);
  if (free === undefined)
    return rate < MIN_COMMITS_PER_MS
      ? { from: sample, delayMs: 0 }
      : { from: sample, free: rate, delayMs: 1 / rate };
  // If the time lost per commit is proportional to the delay, this factor halves the throughput.
  const growth = rate < free ? Math.min(2, rate / (free - rate)) : 2;
  return { from: sample, free, delayMs: Math.min(MAX_DELAY_MS, Math.max(1 / free, delayMs * growth)) };
}
