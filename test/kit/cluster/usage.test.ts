import { expect, test } from "vitest";
import { computeCpuPercent, parseProcessUsage } from "./usage";

const STAT = "42 (a) b) S 1 42 42 0 -1 4194304 100 0 0 0 150 50 7 8 20 0 11 0 263649 28000000 30000 0";

test("parses CPU time and memory from /proc even if the process name contains a parenthesis", () => {
  expect(
    parseProcessUsage(42, STAT, "Name:\ta) b\nVmHWM:\t   3072 kB\nVmRSS:\t   2048 kB\nThreads:\t1\n"),
  ).toEqual({ pid: 42, cpuMs: 2000, rssBytes: 2 * 1024 ** 2, peakBytes: 3 * 1024 ** 2 });
});

test("computes a CPU percentage only from two samples of the same process", () => {
  const at = (pid: number, cpuMs: number) => ({ pid, cpuMs, rssBytes: 1, peakBytes: 1 });
  expect(computeCpuPercent(at(1, 100), at(1, 400), 10_000)).toBe(3);
  expect(computeCpuPercent(at(1, 100), at(2, 400), 10_000)).toBeUndefined();
  expect(computeCpuPercent(undefined, at(2, 400), 10_000)).toBeUndefined();
});
