/** A store must stop growing, even if the schedule retains its backups for less time than `archive.keep`. */
import { expect, test } from "vitest";
import { DAY_MS } from "./model";
import { runSequence } from "./sequences";
import type { KeepPolicy, Step } from "./steps";

const DAYS = 30;

test.each<{ keep: KeepPolicy; maxAgeDays: number; maxBackups: number }>([
  { keep: { last: 1 }, maxAgeDays: 14, maxBackups: 3 },
  { keep: { last: 3 }, maxAgeDays: 12, maxBackups: 5 },
  { keep: { last: 7 }, maxAgeDays: 8, maxBackups: 8 },
])("with nightly backups and $keep, a 7-day window advances", async ({ keep, maxAgeDays, maxBackups }) => {
  const days = Array<Step>(DAYS).fill({ do: "wait", hours: 24, commits: 1 });
  const schedule: Step = { do: "editSchedule", change: { cron: "30 2 * * *", keep } };
  const { model, store, nowMs, violations } = await runSequence([schedule, ...days]);
  expect([...violations]).toEqual([]);

  const backups = model.backups.filter(({ deletedBy }) => !deletedBy);
  const [oldestSegment] = model.segments.filter(({ dataKey }) => store.has(dataKey));
  const getAgeDays = (ms = 0): number => (nowMs - ms) / DAY_MS;
  expect(backups.length).toBeLessThanOrEqual(maxBackups);
  expect(getAgeDays(backups[0]?.endMs)).toBeLessThanOrEqual(maxAgeDays);
  // The oldest segment can begin before the oldest backup.
  expect(getAgeDays(oldestSegment?.transactions[0]?.committedMs)).toBeLessThanOrEqual(maxAgeDays + 1);
});
