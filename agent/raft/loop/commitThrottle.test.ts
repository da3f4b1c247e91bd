import { expect, test } from "vitest";
import { adjustCommitThrottle, type CommitThrottle } from "./commitThrottle";

/**
 * Simulates ten seconds of a workload whose commits per millisecond depend on the delay. Returns each step's
 * relative throughput and delay.
 */
function simulateThrottle(rateAt: (delayMs: number) => number) {
  let throttle: CommitThrottle | undefined;
  let commits = 0;
  return Array.from({ length: 50 }, (_, poll) => {
    throttle = adjustCommitThrottle(throttle, { sampledAt: poll * 200, commits: Math.round(commits) });
    commits += 200 * rateAt(throttle.delayMs);
    return { share: rateAt(throttle.delayMs) / rateAt(0), delayMs: throttle.delayMs };
  });
}

test.each([
  ["writers of one row", (delayMs: number) => 1 / (2 + delayMs), 2],
  ["writers of one row on a fast machine", (delayMs: number) => 1 / (0.2 + delayMs), 0.2],
  ["32 writers of different rows", (delayMs: number) => 32 / (30 + delayMs), 30],
])("throttling halves the throughput of %s", (_who, rateAt, delayMs) => {
  const all = simulateThrottle(rateAt);
  expect(Math.min(...all.map(({ share }) => share))).toBeGreaterThan(0.49);
  expect((all.at(-1)?.delayMs ?? 0) / delayMs).toBeCloseTo(1, 1);
});

test("the commit delay is at most 50 ms for a workload with a fixed request rate", () => {
  expect(Math.max(...simulateThrottle(() => 5).map(({ delayMs }) => delayMs))).toBe(50);
});

test("the commit delay is reduced as soon as writers start to queue for a row", () => {
  const all = simulateThrottle((delayMs) => Math.min(0.3, 1 / (1 + delayMs)));
  expect(all.filter(({ share }) => share < 0.45).length).toBeLessThan(3);
});

test("a low commit rate is not throttled", () => {
  expect(simulateThrottle(() => 0.05).filter(({ delayMs }) => delayMs > 0)).toEqual([]);
});
