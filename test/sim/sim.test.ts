/**
 * Runs random fault schedules on small clusters (protocol.md, Verification). A failure prints its seed, its
 * shrunk faults and its trace, and `npm run sim -- --seed N` replays it. These tests use a few fixed seeds.
 * CI runs `make test-sim` from the first seed, and new seeds are explored in manual runs.
 */
import { expect, test } from "vitest";
import {
  LAST_BASIC_SEED,
  LAST_PROCESS_SEED,
  runFaultSchedule,
  shrinkFailingSchedule,
  traceFaultSchedule,
  type FaultScheduleResult,
} from "./schedule";

const BASIC_SCHEDULES = 100;
/** Seeds above the basic range have harder schedules, which only manual runs of `make test-sim` reach. */
const HARDER_SCHEDULES = 150;

function explain(verdict: FaultScheduleResult): string {
  const shrunk = shrinkFailingSchedule(verdict);
  return `seed ${verdict.seed}: ${verdict.failure}\nfaults left: ${JSON.stringify(shrunk.faults)}\n${traceFaultSchedule(shrunk, {}, 80)}`;
}

function expectSchedulesToPass(from: number, count: number): { acknowledged: number; terms: number } {
  let [acknowledged, terms] = [0, 0];
  for (let seed = from; seed < from + count; seed++) {
    const verdict = runFaultSchedule(seed);
    if (verdict.failure !== undefined) expect.fail(explain(verdict));
    acknowledged += verdict.acknowledged;
    terms += verdict.terms;
  }
  return { acknowledged, terms };
}

test("I1-I12 and liveness hold over fixed schedules", () => {
  const { acknowledged, terms } = expectSchedulesToPass(1, BASIC_SCHEDULES);
  // The schedules must be meaningful: writes succeed, and the leader changes in most of them.
  expect(acknowledged).toBeGreaterThan(BASIC_SCHEDULES * 50);
  expect(terms).toBeGreaterThan(BASIC_SCHEDULES * 1.75);
});

test("I10: a wiped member does not relay the tail of a suspended leader that has been replaced", () => {
  expect(runFaultSchedule(18_579).failure).toBeUndefined();
});

test.each([43_057, 47_236])("I12: a replaced leader that is suspended removes no voter (seed %i)", (seed) => {
  expect(runFaultSchedule(seed).failure).toBeUndefined();
});

test("the invariants and liveness hold over the harder schedules above the basic seeds", () => {
  expect(expectSchedulesToPass(LAST_BASIC_SEED + 1, HARDER_SCHEDULES).terms).toBeGreaterThan(
    HARDER_SCHEDULES * 2,
  );
});

test("with disk durability, no commit is lost when all members lose power and a minority its volumes", () => {
  const seeds = Array.from({ length: HARDER_SCHEDULES }, (_, at) => LAST_PROCESS_SEED + 1 + at);
  const verdicts = seeds.map((seed) => runFaultSchedule(seed));
  for (const verdict of verdicts) if (verdict.failure !== undefined) expect.fail(explain(verdict));
  const withLoss = verdicts.filter(({ faults }) => faults.some(({ kind }) => kind === "losePowerAndVolumes"));
  expect(withLoss.length).toBeGreaterThan(HARDER_SCHEDULES / 4);
});

test("shrinks a failing schedule to the faults needed to reproduce it", () => {
  const broken = { bugs: new Set(["setAcksIgnored"] as const) };
  const fails = ({ failure, faults }: FaultScheduleResult): boolean =>
    failure !== undefined && faults.length > 3;
  let failing = runFaultSchedule(1, broken);
  while (!fails(failing) && failing.seed < 250) failing = runFaultSchedule(failing.seed + 1, broken);
  expect(fails(failing), "no schedule failed").toBe(true);
  const shrunk = shrinkFailingSchedule(failing, broken);
  expect(shrunk.failure?.slice(0, 3)).toBe(failing.failure?.slice(0, 3));
  expect(shrunk.faults.length).toBeLessThan(failing.faults.length);
  for (const at of shrunk.faults.keys()) {
    const faults = shrunk.faults.filter((_, index) => index !== at);
    expect(runFaultSchedule(failing.seed, { ...broken, faults }).failure?.slice(0, 3)).not.toBe(
      shrunk.failure?.slice(0, 3),
    );
  }
  expect(traceFaultSchedule(shrunk, broken)).toContain("FAULT");
});

/** These schedules found bugs in the agent or in the simulation. */
const REGRESSION_SEEDS = [
  115_926, 125_228, 172_595, 233_230, 247_361, 253_947, 269_960, 276_450, 285_285, 337_171, 362_236, 434_598,
  436_293, 441_591, 442_306, 467_667, 488_091, 514_857, 519_369, 519_970, 522_473, 527_218, 554_466, 560_179,
  582_819, 589_715,
];

test("every seed that failed in a recorded run now passes", () => {
  for (const seed of REGRESSION_SEEDS) {
    const verdict = runFaultSchedule(seed);
    if (verdict.failure !== undefined) expect.fail(explain(verdict));
  }
});

test("the same seed produces the same trace", () => {
  const verdict = runFaultSchedule(7);
  expect(traceFaultSchedule(verdict)).toBe(traceFaultSchedule(verdict));
  expect(runFaultSchedule(7)).toEqual(verdict);
});
