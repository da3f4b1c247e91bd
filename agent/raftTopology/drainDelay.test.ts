import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { silentLog } from "../log";
import { systemClock } from "../ports";
import { NodeDrainDelay } from "./drainDelay";

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

interface Conditions {
  graceMs?: number;
  askedMs?: number;
  isWorthIt: boolean;
}

/** Simulates a pod that starts terminating at time 0. The conditions in `later` apply after 3.2 s. */
async function simulateTermination(first: Partial<Conditions>, later: Partial<Conditions> = {}) {
  const conditions: Conditions = { graceMs: 120_000, isWorthIt: true, ...first };
  const ends: number[] = [];
  let reads = 0;
  const delay = new NodeDrainDelay({
    graceMs: () => Promise.resolve((reads++, conditions.graceMs)),
    getConfiguredDelayMs: () => conditions.askedMs,
    canSwitchOver: () => conditions.isWorthIt,
    shutDown: () => void ends.push(Date.now()),
    clock: { ...systemClock, now: () => Date.now() },
    log: silentLog,
  });
  void delay.onPodTerminating();
  await vi.advanceTimersByTimeAsync(3_200);
  const told = delay.ms;
  Object.assign(conditions, later);
  delay.onStateChange();
  await vi.advanceTimersByTimeAsync(120_000);
  expect(delay.ms).toBeUndefined();
  return { ends, told, reads };
}

test.each([
  ["for 15 s by default", {}, 15_000],
  ["for the configured delay", { askedMs: 40_000 }, 40_000],
  ["until a minute of its grace period is left", { graceMs: 70_000 }, 10_000],
])("an evicted primary keeps serving %s", async (_what, conditions, ms) => {
  expect(await simulateTermination(conditions)).toMatchObject({ ends: [ms], told: ms });
});

test.each([
  ["the pod is not being evicted", { graceMs: 0 }, 1],
  ["the grace period is a minute or less", { graceMs: 60_000 }, 1],
  ["the API server does not respond", { graceMs: undefined }, 1],
  ["the configured delay is 0", { askedMs: 0 }, 0],
  ["no switchover is possible", { isWorthIt: false }, 0],
])("the shutdown starts immediately if %s", async (_what, conditions, reads) => {
  expect(await simulateTermination(conditions)).toEqual({ ends: [0], told: undefined, reads });
});

test.each([
  ["ends early if the member stops being the primary", { isWorthIt: false }, 3_200],
  ["ends early if the grace period is shortened", { graceMs: 1_000 }, 3_500],
  ["ends early if it is set to 0", { askedMs: 0 }, 3_500],
  ["continues if the API server stops responding", { graceMs: undefined }, 15_000],
])("the drain delay %s", async (_what, later, at) => {
  expect((await simulateTermination({}, later)).ends).toEqual([at]);
});
