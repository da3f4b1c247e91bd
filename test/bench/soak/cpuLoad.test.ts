import { describe, expect, test } from "vitest";
import { computeCpuUtilisation, computeOwnCpuUtilisation, parseCpuTicks } from "../cpuTicks";
import { computeNextDutyCycle } from "./cpuLoad";

const STAT = "cpu  100 10 50 800 40 0 0 0 7 0\ncpu0 50 5 25 400 20 0 0 0 3 0\nintr 1\n";

test("counts I/O wait as idle CPU time and does not count guest time twice", () => {
  expect(parseCpuTicks(STAT)).toEqual({ idle: 840, steal: 0, total: 1000 });
});

test("reads the steal time from the eighth column", () => {
  expect(parseCpuTicks("cpu  1 2 3 4 5 6 7 8 9 10\n").steal).toBe(8);
});

test("computes CPU utilisation between two readings", () => {
  expect(
    computeCpuUtilisation({ idle: 100, steal: 0, total: 1000 }, { idle: 120, steal: 0, total: 1200 }),
  ).toBeCloseTo(0.9);
  expect(
    computeCpuUtilisation({ idle: 100, steal: 0, total: 1000 }, { idle: 100, steal: 0, total: 1000 }),
  ).toBe(0);
});

test("does not count steal time as the machine's own CPU usage", () => {
  expect(
    computeOwnCpuUtilisation({ idle: 100, steal: 10, total: 1000 }, { idle: 120, steal: 70, total: 1200 }),
  ).toBeCloseTo(0.6);
});

describe("the duty cycle of the background load", () => {
  test.each([
    ["rises while utilisation is below the target", 0.2, 0.5, 0.3],
    ["falls while utilisation is above the target", 0.4, 1, 0.375],
    ["never falls below 0", 0, 1, 0],
    ["never exceeds 1", 1, 0.1, 1],
  ])("%s", (_, duty, busy, next) => expect(computeNextDutyCycle(duty, busy, 0.9)).toBeCloseTo(next));
});
