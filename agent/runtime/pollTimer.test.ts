import { afterEach, expect, test, vi } from "vitest";
import { pollOnSharedTimer } from "./pollTimer";

afterEach(() => vi.useRealTimers());

test("polls with the same interval share a timer, which is cleared when the last poll stops", () => {
  vi.useFakeTimers();
  const [first, second] = [vi.fn(), vi.fn()];
  const endFirst = pollOnSharedTimer(first, 100);
  vi.advanceTimersByTime(150);
  const endSecond = pollOnSharedTimer(second, 100);
  expect(vi.getTimerCount()).toBe(1);
  vi.advanceTimersByTime(50);
  endFirst();
  vi.advanceTimersByTime(100);
  expect([first.mock.calls.length, second.mock.calls.length]).toEqual([2, 2]);
  endSecond();
  expect(vi.getTimerCount()).toBe(0);
});
