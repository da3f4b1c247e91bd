export interface BackoffPolicy {
  /** The delay before the first retry. */
  readonly initialMs: number;
  /** The longest delay. */
  readonly maxMs: number;
}

/** Returns the delay before a retry. The delay doubles with each earlier retry, up to the policy's limit. */
export function computeBackoffMs({ initialMs, maxMs }: BackoffPolicy, earlierRetries: number): number {
  // The exponent is bounded because 0 * Infinity is NaN.
  return Math.min(maxMs, initialMs * 2 ** Math.min(earlierRetries, 64));
}
