/** Summary statistics for measurements. */

export interface Percentiles {
  readonly n: number;
  readonly p50: number;
  readonly p95: number;
  readonly p99: number;
  readonly max: number;
}

/** Uses the nearest-rank method, so every result is a measured value. Returns undefined for no values. */
export function computePercentiles(values: readonly number[]): Percentiles | undefined {
  const sorted = [...values].sort((a, b) => a - b);
  const rank = (percent: number): number => sorted[Math.ceil((percent / 100) * sorted.length) - 1] ?? NaN;
  if (sorted.length === 0) return undefined;
  return { n: sorted.length, p50: rank(50), p95: rank(95), p99: rank(99), max: rank(100) };
}
