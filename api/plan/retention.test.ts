import { describe, expect, test } from "vitest";
import { createSeededRandom } from "../../test/kit/random";
import { selectExpiredBackups, type RetentionCandidate } from "./retention";

describe("retention", () => {
  const DAY_MS = 86_400_000;
  const now = new Date("2026-12-21T00:00:00Z");
  const aged = (...days: readonly number[]): RetentionCandidate[] =>
    days.map((each) => ({ path: `d${each}`, begunAt: new Date(now.getTime() - each * DAY_MS) }));

  test.each([
    ["keeps everything without rules", aged(1, 400), {}, []],
    ["expires by count", aged(3, 1, 2), { last: 2 }, ["d3"]],
    ["expires by age", aged(1, 8, 7, 6), { forMs: 7 * DAY_MS }, ["d8", "d7"]],
    ["keeps a backup that any rule selects", aged(1, 2, 3, 9), { last: 3, forMs: 2 * DAY_MS }, ["d9"]],
    ["keeps the newest backup regardless of age", aged(90, 80), { forMs: DAY_MS }, ["d90"]],
    [
      "keeps a pinned backup",
      [...aged(1, 2), ...aged(9).map((one) => ({ ...one, pinned: true }))],
      { last: 1 },
      ["d2"],
    ],
    ["accepts an empty list", [], { last: 1 }, []],
    // 21 December 2026 is a Monday, so a day-old backup belongs to the previous week.
    ["keeps the newest backup of each day", aged(0.1, 0.2, 1.1, 1.3), { daily: 2 }, ["d1.3", "d0.2"]],
    ["days without a backup do not count", aged(1, 9, 30), { daily: 2 }, ["d30"]],
    ["keeps the newest backup of each week", aged(1, 7, 8, 14, 15), { weekly: 2 }, ["d15", "d14", "d7"]],
    ["keeps the newest backup of each month", aged(1, 20, 21, 40, 60), { monthly: 2 }, ["d60", "d40", "d20"]],
    ["combines count and monthly rules", aged(1, 2, 3, 21, 60), { last: 2, monthly: 3 }, ["d3"]],
  ] as const)("%s", (_, backups, rule, expired) =>
    expect(selectExpiredBackups(backups, rule, now).backups).toEqual(expired),
  );

  test("always keeps the newest, the last N, recent and pinned backups", () => {
    for (let seed = 1; seed <= 2_000; seed += 1) {
      const next = createSeededRandom(seed);
      const count = Math.floor(next() * 12);
      const backups = Array.from({ length: count }, (_, at) => ({
        path: `b${at}`,
        begunAt: new Date(now.getTime() - Math.floor(next() * 20) * DAY_MS),
        pinned: next() < 0.1,
      }));
      const last = next() < 0.3 ? undefined : 1 + Math.floor(next() * 6);
      const forMs = next() < 0.3 ? undefined : Math.floor(next() * 20) * DAY_MS;
      const expired = new Set(selectExpiredBackups(backups, { last, forMs }, now).backups);
      const left = backups.filter(({ path }) => !expired.has(path));
      const wrong = backups.filter(
        ({ path, pinned, begunAt }) =>
          expired.has(path) && (pinned || now.getTime() - begunAt.getTime() < (forMs ?? 0)),
      );
      const newest = Math.max(...backups.map(({ begunAt }) => begunAt.getTime()));
      expect({ seed, wrong }).toEqual({ seed, wrong: [] });
      expect(left.length, `seed ${seed}`).toBeGreaterThanOrEqual(Math.min(count, last ?? 1));
      if (count > 0) expect(Math.max(...left.map(({ begunAt }) => begunAt.getTime()))).toBe(newest);
      // A second pass deletes nothing more.
      expect(selectExpiredBackups(left, { last, forMs }, now).backups).toEqual([]);
    }
  });
});
