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
  readonly sampledAt: number;
  readonly commits: number;
}

export interface CommitThrottle {
  /** The sample at which the current delay started. */
  readonly startSample: CommitCountSample;
  /** The unthrottled commits per millisecond. Undefined while it is being measured. */
  readonly baselineCommitsPerMs?: number;
  readonly delayMs: number;
}

export function adjustCommitThrottle(
  throttle: CommitThrottle | undefined,
  sample: CommitCountSample,
): CommitThrottle {
  if (throttle === undefined) return { startSample: sample, delayMs: 0 };
  const { startSample, baselineCommitsPerMs, delayMs } = throttle;
  if (sample.sampledAt - startSample.sampledAt < (baselineCommitsPerMs === undefined ? BASELINE_MS : STEP_MS))
    return throttle;
  const rate = (sample.commits - startSample.commits) / (sample.sampledAt - startSample.sampledAt);
  if (baselineCommitsPerMs === undefined)
    return rate < MIN_COMMITS_PER_MS
      ? { startSample: sample, delayMs: 0 }
      : { startSample: sample, baselineCommitsPerMs: rate, delayMs: 1 / rate };
  // If the time lost per commit is proportional to the delay, this factor halves the throughput.
  const growth = rate < baselineCommitsPerMs ? Math.min(2, rate / (baselineCommitsPerMs - rate)) : 2;
  const nextDelayMs = Math.min(MAX_DELAY_MS, Math.max(1 / baselineCommitsPerMs, delayMs * growth));
  return { startSample: sample, baselineCommitsPerMs, delayMs: nextDelayMs };
}
