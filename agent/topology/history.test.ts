import { expect, test } from "vitest";
import { EMPTY_MEMBER_HISTORY, recordLeadershipTransition, type LeadershipSnapshot } from "./history";

type Step = readonly [now: number, LeadershipSnapshot["leadership"], Partial<LeadershipSnapshot>?];

function replay(...steps: readonly Step[]) {
  let history = EMPTY_MEMBER_HISTORY;
  let before: LeadershipSnapshot = { id: "a", epoch: 2, leadership: "none", stage: "none", writers: [] };
  for (const [now, leadership, more] of steps) {
    const after = { id: "a", epoch: 2, leadership, stage: leadership, writers: [], ...more };
    history = recordLeadershipTransition(history, { before, after, now, wall: new Date(now).toISOString() });
    before = after;
  }
  return history;
}

test("the outage includes elections that failed", () => {
  const following: Step = [100, "none", { writers: ["b"], answeredAt: 100 }];
  const history = replay(following, [900, "asks"], [1_000, "none"], [120_000, "asks"], [120_100, "open"]);
  expect(history.lastFailover?.outageMs).toBe(120_000);
});

test("the outage of a re-elected primary starts when it stopped accepting writes", () => {
  const history = replay([0, "open"], [1_000, "none"], [9_000, "asks"], [9_500, "open"]);
  expect(history.lastFailover?.outageMs).toBe(8_500);
  expect(history.lastWritable).toEqual({ term: 2, at: "1970-01-01T00:00:01.000Z" });
});

test("the outage is unknown if another member was the primary until an unknown time", () => {
  const history = replay([0, "open"], [1, "none"], [2, "none", { writers: ["b"] }], [8, "won"], [9, "open"]);
  expect(history.lastFailover).toMatchObject({ from: "b", outageMs: undefined });
});
