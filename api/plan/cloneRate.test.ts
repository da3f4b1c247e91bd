import { describe, expect, test } from "vitest";
import { createSeededRandom } from "../../test/kit/random";
import {
  createCloneRateState,
  updateCloneRate,
  type CloneRateSample,
  type CloneRateState,
  type MemberLoadReport,
} from "./cloneRate";

const HEALTHY = { load: { isIdle: false, fsyncMs: 1 } };
const IDLE = { load: { isIdle: true } };
const RAISED: CloneRateState = { ...createCloneRateState(64), limit: 576, baselineMs: 1, copyingSamples: 60 };
const SEEDS = Array.from({ length: 12 }, (_, seed) => seed);

test.each<[string, CloneRateSample["members"], number]>([
  ["a healthy cluster", [HEALTHY, HEALTHY], 576],
  ["a cluster without clients", [IDLE, IDLE], 0],
  ["one slow commit without clients", [{ ...IDLE, writeProbe: { latencyMs: 300 } }], 0],
  ["a released agent", [{}, HEALTHY], 64],
  ["a primary that does not respond", [IDLE, undefined], 64],
  ["a donor without an agent", [], 64],
  ["a lagging donor", [{ ...HEALTHY, lagMs: 3_000 }, HEALTHY], 64],
  ["a stalled disk", [{ load: { isIdle: false, fsyncMs: 300 } }], 64],
  ["clients that seem idle because commits hang", [IDLE, { ...IDLE, writeProbe: { latencyMs: 1_500 } }], 64],
])("chooses the limit from one sample of %s", (_, members, limit) => {
  expect(updateCloneRate(RAISED, { mibPerS: 576, members }).limit).toBe(limit);
});

test("returns to the minimum as soon as clients arrive", () => {
  expect(updateCloneRate({ ...RAISED, limit: 0 }, { mibPerS: 900, members: [HEALTHY] }).limit).toBe(64);
});

test("never limits a clone for which writes are waiting", () => {
  const closedLeader = { ...HEALTHY, role: "replica" } as const;
  for (const members of [[], [undefined], [closedLeader, closedLeader]])
    expect(updateCloneRate(createCloneRateState(32, true), { mibPerS: 9, members }).limit).toBe(0);
});

test("limits a clone that started without a primary once there is one, even if it stops responding", () => {
  const open = { mibPerS: 900, members: [{ ...HEALTHY, role: "primary" } as const] };
  const limited = updateCloneRate(createCloneRateState(32, true), open);
  expect(limited.limit).toBe(32);
  expect(updateCloneRate(limited, { mibPerS: 32, members: [undefined] }).limit).toBe(32);
});

test("lowers the limit when commits wait longer for acknowledgements", () => {
  const sample = { mibPerS: 576, members: [HEALTHY, { load: { isIdle: false, ackWaitMs: 20 } }] };
  expect([sample, sample, sample, sample].reduce(updateCloneRate, RAISED).limit).toBeLessThan(450);
});

test.each([
  ["one slow second", 576, [1, 90, 1, 1], 576],
  ["recurring slow seconds", 576, [1, 90, 1, 1, 1, 90, 1, 1], 403],
  ["a shortfall that does not delay clients", 150, [1, 1, 1, 1], 576],
])("chooses the limit after %s", (_, mibPerS, latencies, limit) => {
  const samples = latencies.map((fsyncMs) => ({ mibPerS, members: [{ load: { isIdle: false, fsyncMs } }] }));
  expect(samples.reduce(updateCloneRate, RAISED).limit).toBe(limit);
});

test("does not take one slow second at the minimum for the normal latency", () => {
  const samples = [1, 90, 1, 1].map((fsyncMs) => ({
    mibPerS: 64,
    members: [{ load: { isIdle: false, fsyncMs } }],
  }));
  expect(samples.reduce(updateCloneRate, { ...RAISED, limit: 64 }).baselineMs).toBeLessThan(2);
});

test("recovers as quickly from the tenth rare stall as from the first", () => {
  let state = RAISED;
  for (let second = 0; second < 1_200; second += 1) {
    const load = { isIdle: false, fsyncMs: second % 120 === 0 ? 300 : 1 };
    state = updateCloneRate(state, { mibPerS: Math.min(state.limit, 200), members: [{ load }] });
    if (second % 120 === 15) expect(state.limit).toBeGreaterThan(state.minimum);
  }
});

test("raises the limit only after MySQL has chosen its threads, and waits for the rate to follow", () => {
  const replay = (rates: readonly number[]): number =>
    rates
      .map((mibPerS) => ({ mibPerS, members: [HEALTHY] }))
      .reduce(updateCloneRate, createCloneRateState(32)).limit;
  const start = [0, 0, 31, 31, 31, 31, 31, 31, 31];
  expect(replay(start)).toBe(32);
  expect(replay([...start, 31, 31, 31, 31])).toBe(96);
  expect(replay([...start, 31, 31, 31, 31, 91])).toBe(288);
});

test("keeps a whole number of at least the minimum while there are clients, whatever is measured", () => {
  for (const seed of SEEDS) {
    const random = createSeededRandom(seed);
    let state = createCloneRateState(32);
    const limits = Array.from({ length: 1_000 }, () => {
      const member: MemberLoadReport = { load: { isIdle: false, fsyncMs: 300 * random() ** 20 } };
      state = updateCloneRate(state, { mibPerS: 2_000 * random() ** 3, members: [member] });
      return state.limit;
    });
    expect(limits.filter((limit) => !Number.isInteger(limit) || limit < 32 || limit > 8_000)).toEqual([]);
  }
});

interface ModelledDisk {
  /** The bandwidth that is available at each second, in MiB/s. */
  readonly capacity: (second: number) => number;
  /** The share of commits that queue behind the clone when it uses this share of the bandwidth. */
  readonly delayedShare: (utilisation: number) => number;
}

/** MySQL reads at full speed and then sleeps, so a commit meets a burst in proportion to the rate. */
const createPlainDisk = (capacity: number): ModelledDisk => ({
  capacity: () => capacity,
  delayedShare: (used) => used,
});
/** A burst allowance hides the clone until the volume is saturated, so nothing warns the controller. */
const BURSTABLE_DISK: ModelledDisk = { capacity: () => 125, delayedShare: (used) => (used > 0.9 ? 1 : 0) };

interface ModelledClone {
  readonly seed: number;
  readonly minimum: number;
  readonly gib: number;
}

/** A limit takes effect after one second, and the rate is reported after another. */
function simulateClone(disk: ModelledDisk, { seed, minimum, gib }: ModelledClone, update = updateCloneRate) {
  const random = createSeededRandom(seed);
  const [commitsMs, limits]: [number[], number[]] = [[], []];
  let [state, effectiveLimit, reportedRate] = [createCloneRateState(minimum), minimum, 0];
  for (let second = 0, copied = 0; copied < gib * 1_024; second += 1) {
    const capacity = disk.capacity(second);
    const rate = Math.min(effectiveLimit, capacity) * (0.9 + 0.15 * random());
    // A delayed write waits for the rest of a read of 4 MiB.
    const measureWriteMs = (): number =>
      1 + random() + (random() < disk.delayedShare(rate / capacity) ? (random() * 4_000) / capacity : 0);
    commitsMs.push(...Array.from({ length: 20 }, measureWriteMs));
    const fsyncMs = Array.from({ length: 8 }, measureWriteMs).reduce((sum, ms) => sum + ms) / 8;
    const load = { isIdle: false, fsyncMs: second < seed % 6 ? undefined : fsyncMs };
    effectiveLimit = state.limit;
    state = update(state, { mibPerS: reportedRate, members: [{ load }] });
    limits.push(state.limit);
    copied += reportedRate = rate;
  }
  return { limits, p99Ms: Float64Array.from(commitsMs).sort()[Math.floor(commitsMs.length * 0.99)] ?? NaN };
}

function compareWithFixedLimit(disk: ModelledDisk, clone: ModelledClone) {
  const [adaptive, fixed] = [simulateClone(disk, clone), simulateClone(disk, clone, (state) => state)];
  return { time: adaptive.limits.length / fixed.limits.length, p99: adaptive.p99Ms / fixed.p99Ms };
}

describe.each([32, 64])("on a modelled disk, with a minimum of %i MiB/s", (minimum) => {
  test.each([
    ["3 GiB at 125 MiB/s", createPlainDisk(125), 3, 1.03],
    ["10 GiB at 125 MiB/s", createPlainDisk(125), 10, 1.01],
    ["10 GiB at 50 MiB/s", createPlainDisk(50), 10, 1.01],
    ["100 GiB on a burstable volume", BURSTABLE_DISK, 100, 1.01],
    ["10 GiB at 250 MiB/s", createPlainDisk(250), 10, 0.5],
    ["10 GiB at 1,000 MiB/s", createPlainDisk(1_000), 10, 0.25],
  ])("a clone of %s keeps the p99 latency and meets its time", (_, disk, gib, maxTime) => {
    for (const seed of SEEDS) {
      const { time, p99 } = compareWithFixedLimit(disk, { seed, minimum, gib });
      // On a fast disk, the whole delay is within the margin that the controller tolerates.
      expect(p99, `seed ${seed}`).toBeLessThanOrEqual(disk.capacity(0) > 250 ? 1.5 : 1.25);
      expect(time, `seed ${seed}`).toBeLessThanOrEqual(maxTime);
    }
  });

  test("the limit falls within seconds when the bandwidth shrinks, and rises again after it returns", () => {
    for (const seed of SEEDS) {
      const [from, to] = [20 + seed, 80 + seed];
      const capacity = (second: number): number => (second >= from && second < to ? 100 : 600);
      const { limits } = simulateClone({ ...createPlainDisk(600), capacity }, { seed, minimum, gib: 150 });
      expect(Math.min(...limits.slice(from, from + 9)), `seed ${seed}`).toBeLessThan(100);
      expect(Math.max(...limits.slice(to)), `seed ${seed}`).toBeGreaterThan(400);
    }
  });
});
