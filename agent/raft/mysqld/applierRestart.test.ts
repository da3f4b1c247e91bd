import { expect, test } from "vitest";
import {
  NO_APPLIER_RESTARTS,
  planApplierRestart,
  APPLIER_RESTART_BACKOFF,
  type ApplierRestartState,
} from "./applierRestart";

/** Polls a simulated applier every 200 ms and returns the times at which it is restarted. */
function simulateRestarts(forMs: number, failed: (now: number) => boolean): number[] {
  const starts: number[] = [];
  let state: ApplierRestartState = NO_APPLIER_RESTARTS;
  for (let now = 0; now < forMs; now += 200) {
    const [next, start] = planApplierRestart(state, { now, failed: failed(now) });
    if (start) starts.push(now);
    state = next;
  }
  return starts;
}

test("does not restart a running applier", () => expect(simulateRestarts(600_000, () => false)).toEqual([]));

test("restarts a failing applier after one second, backing off to once a minute", () => {
  const starts = simulateRestarts(600_000, () => true);
  expect(starts.slice(0, 4)).toEqual([1_000, 3_200, 7_400, 15_600]);
  const last = starts.slice(-2);
  expect((last[1] ?? 0) - (last[0] ?? 0)).toBeGreaterThanOrEqual(APPLIER_RESTART_BACKOFF.maxMs);
  expect(starts.length).toBeLessThan(20);
});

test("resets the applier's backoff after it has recovered", () => {
  const starts = simulateRestarts(300_000, (now) => now < 10_000 || now >= 200_000);
  expect(starts.find((at) => at >= 200_000)).toBe(201_000);
});

test("keeps backing off if the applier runs only briefly after each restart", () => {
  let started = -Infinity;
  let starts = 0;
  let state: ApplierRestartState = NO_APPLIER_RESTARTS;
  for (let now = 0; now < 600_000; now += 200) {
    const [next, start] = planApplierRestart(state, { now, failed: now - started > 400 });
    if (start) [started, starts] = [now, starts + 1];
    state = next;
  }
  expect(starts).toBeLessThan(20);
});
