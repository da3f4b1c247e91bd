import { expect, test } from "vitest";
import { paceAfter, type Pace } from "./pace";

/** Ten seconds of writers who make so many commits a millisecond under a delay: each step's share and delay. */
function steps(rateAt: (delayMs: number) => number) {
  let pace: Pace | undefined;
  let commits = 0;
  return Array.from({ length: 50 }, (_, look) => {
    pace = paceAfter(pace, { at: look * 200, commits: Math.round(commits) });
    commits += 200 * rateAt(pace.delayMs);
    return { share: rateAt(pace.delayMs) / rateAt(0), delayMs: pace.delayMs };
  });
}

test.each([
  ["writers of one row", (delayMs: number) => 1 / (2 + delayMs), 2],
  ["the same on a fast machine", (delayMs: number) => 1 / (0.2 + delayMs), 0.2],
  ["32 writers of different rows", (delayMs: number) => 32 / (30 + delayMs), 30],
])("%s yield half, and no more", (_who, rateAt, delayMs) => {
  const all = steps(rateAt);
  expect(Math.min(...all.map(({ share }) => share))).toBeGreaterThan(0.49);
  expect((all.at(-1)?.delayMs ?? 0) / delayMs).toBeCloseTo(1, 1);
});

test("requests that come at their own pace wait for 50 ms at most", () => {
  expect(Math.max(...steps(() => 5).map(({ delayMs }) => delayMs))).toBe(50);
});

test("where they begin to queue for a row, the next step takes the delay back", () => {
  const all = steps((delayMs) => Math.min(0.3, 1 / (1 + delayMs)));
  expect(all.filter(({ share }) => share < 0.45).length).toBeLessThan(3);
});

test("few commits are not slowed", () => {
  expect(steps(() => 0.05).filter(({ delayMs }) => delayMs > 0)).toEqual([]);
});
