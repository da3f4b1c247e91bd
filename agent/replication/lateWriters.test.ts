import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { untilNobodyComes } from "./lateWriters";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each<[string, (ms: number) => number, number]>([
  ["nobody comes", () => 7, 1_500],
  ["writers come for a second", (ms) => Math.min(ms, 1_000), 2_500],
  ["they go on coming", (ms) => ms, 5_000],
  ["mysqld does not say", () => NaN, 5_000],
])("a former primary admits readers %s", async (_, refusedAfter, closedMs) => {
  const from = performance.now();
  const passed = (): number => performance.now() - from;
  const server = {
    get lateMs() {
      return Math.max(0, 5_000 - passed());
    },
    session: () => ({ row: async () => ({ Value: refusedAfter(passed()) }) }) as never,
  };
  const opened = untilNobodyComes(server).then(passed);
  await vi.runAllTimersAsync();
  expect(await opened).toBe(closedMs);
});
