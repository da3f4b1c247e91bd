import { expect, test, vi } from "vitest";
import { silentLog } from "./log";
import { parseBlockIoMs, watchEventLoopStalls } from "./stalls";

test("an event loop stall is logged with a breakdown of where the time went", async () => {
  const warn = vi.fn();
  const end = watchEventLoopStalls({ ...silentLog, warn }, 100, 50);
  try {
    await new Promise((resolve) => setTimeout(resolve, 60));
    warn.mockClear(); // A busy machine may already have caused a stall.
    const since = performance.now();
    while (performance.now() - since < 300);
    await vi.waitFor(() => expect(warn).toHaveBeenCalled(), 10_000);
    const [{ stalledMs, userMs, systemMs, queuedMs }] = warn.mock.calls[0] as [Record<string, number>];
    expect(stalledMs).toBeGreaterThan(200);
    expect(warn.mock.calls[0]?.[0].majorFaults).toBeGreaterThanOrEqual(0);
    // CPU time and run queue time account for nearly all of the stall.
    expect((userMs ?? 0) + (systemMs ?? 0) + (queuedMs ?? 0)).toBeGreaterThan(200);
  } finally {
    end();
  }
});

test("the block I/O delay is read from field 42 of the stat file, and is 0 without that file", () => {
  const fields = Array.from({ length: 50 }, (_, index) => index + 3);
  expect(parseBlockIoMs(`1 (a) b) ${fields.join(" ")}`)).toBe(420);
  expect(parseBlockIoMs("")).toBe(0);
});
