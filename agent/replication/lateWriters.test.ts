import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { waitUntilWritersAreRerouted } from "./lateWriters";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each<[string, (ms: number) => number, number]>([
  ["after 1.5 s if no writer connects", () => 7, 1_500],
  ["1.5 s after the last writer connects", (ms) => Math.min(ms, 1_000), 2_500],
  ["at the deadline if writers keep connecting", (ms) => ms, 5_000],
  ["at the deadline if the counter cannot be read", () => NaN, 5_000],
])("a former primary admits readers %s", async (_, refusedAfter, closedMs) => {
  const from = performance.now();
  const passed = (): number => performance.now() - from;
  const server = {
    get lateMs() {
      return Math.max(0, 5_000 - passed());
    },
    session: () => ({ row: async () => ({ Value: refusedAfter(passed()) }) }) as never,
  };
  const opened = waitUntilWritersAreRerouted(server).then(passed);
  await vi.runAllTimersAsync();
  expect(await opened).toBe(closedMs);
});
