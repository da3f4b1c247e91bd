/** Records the longest time in which no client could write. */
import { expect } from "vitest";
import { longestSilence } from "../../testkit/clients/outage";
import type { Writers } from "../../testkit/clients/writers";
import { recordGap } from "./gaps";
import { OUTAGE_MAX_MS } from "./shop";

/** A hung mysqld or disk might only be slow, so its failover starts after ten seconds. */
export const HANG_MAX_MS = 60_000;

/** Returns the longest write gap since `at` in ms, records it under `row`, and checks it against `maxMs`. */
export function noteGap(row: string, writers: Writers, at: number, maxMs = OUTAGE_MAX_MS): number {
  const silence = longestSilence(writers.entries(), { from: at, to: Date.now() });
  expect(silence, `${row}: clients wrote before and after`).toBeDefined();
  const ms = silence?.ms ?? NaN;
  console.log(`${row}: longest write gap ${ms} ms`);
  recordGap(row, ms);
  expect(ms).toBeLessThan(maxMs);
  return ms;
}
