/** Records the longest time in which no client could write. */
import { expect } from "vitest";
import { findLongestWriteGap } from "../../kit/clients/outage";
import type { WriteLoadGenerator } from "../../kit/clients/writers";
import { recordWriteGap } from "./writeGapResults";
import { MAX_WRITE_OUTAGE_MS } from "./sharedCluster";

/** A hung mysqld or disk might only be slow, so its failover starts after ten seconds. */
export const MAX_HANG_OUTAGE_MS = 60_000;

/** Returns the longest write gap since `at` in ms, records it under `row`, and checks it against `maxMs`. */
export function checkWriteGap(
  row: string,
  writers: WriteLoadGenerator,
  at: number,
  maxMs = MAX_WRITE_OUTAGE_MS,
): number {
  const writeGap = findLongestWriteGap(writers.entries(), { from: at, to: Date.now() });
  expect(writeGap, `${row}: clients wrote before and after`).toBeDefined();
  const ms = writeGap?.durationMs ?? NaN;
  console.log(`${row}: longest write gap ${ms} ms`);
  recordWriteGap(row, ms);
  expect(ms).toBeLessThan(maxMs);
  return ms;
}
