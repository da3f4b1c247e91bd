/**
 * Runs random fault schedules on small clusters (protocol.md, Verification). A failure prints its seed, its
 * shrunk faults and its trace, and `npm run sim -- --seed N` replays it. These tests use a few fixed seeds.
 * CI runs `make sim` from the first seed, and new seeds are explored in manual runs.
 */
import { expect, test } from "vitest";
import ledger from "../../docs/figures/simulation.json";
import { ON_RECORD, runSchedule, shrink, transcript, type Verdict } from "./schedule";

const FIXED = 100;
/** Seeds above the recorded range have harder schedules, which only manual runs of `make sim` reach. */
const HARDER = 150;

function explain(verdict: Verdict): string {
  const least = shrink(verdict);
  return `seed ${verdict.seed}: ${verdict.failure}\nfaults left: ${JSON.stringify(least.faults)}\n${transcript(least, {}, 80)}`;
}

function holds(from: number, count: number): { acknowledged: number; terms: number } {
  let [acknowledged, terms] = [0, 0];
  for (let seed = from; seed < from + count; seed++) {
    const verdict = runSchedule(seed);
    if (verdict.failure !== undefined) expect.fail(explain(verdict));
    acknowledged += verdict.acknowledged;
    terms += verdict.terms;
  }
  return { acknowledged, terms };
}

test("I1-I12 and liveness hold over fixed schedules", () => {
  const { acknowledged, terms } = holds(1, FIXED);
  // The schedules must be meaningful: writes succeed, and the leader changes in most of them.
  expect(acknowledged).toBeGreaterThan(FIXED * 50);
  expect(terms).toBeGreaterThan(FIXED * 2);
});

test("the invariants and liveness hold over the harder schedules above the recorded seeds", () => {
  expect(holds(ON_RECORD + 1, HARDER).terms).toBeGreaterThan(HARDER * 2);
});

test("shrinks a failing schedule to the faults needed to reproduce it", () => {
  const broken = { bugs: new Set(["setAcksIgnored"] as const) };
  const fails = ({ failure, faults }: Verdict): boolean => failure !== undefined && faults.length > 3;
  let failing = runSchedule(1, broken);
  while (!fails(failing) && failing.seed < 250) failing = runSchedule(failing.seed + 1, broken);
  expect(fails(failing), "no schedule failed").toBe(true);
  const least = shrink(failing, broken);
  expect(least.failure?.slice(0, 3)).toBe(failing.failure?.slice(0, 3));
  expect(least.faults.length).toBeLessThan(failing.faults.length);
  for (const at of least.faults.keys()) {
    const faults = least.faults.filter((_, index) => index !== at);
    expect(runSchedule(failing.seed, { ...broken, faults }).failure?.slice(0, 3)).not.toBe(
      least.failure?.slice(0, 3),
    );
  }
  expect(transcript(least, broken)).toContain("FAULT");
});

test("every seed that failed in a recorded run now passes", () => {
  const seeds = ledger.runs.flatMap(({ failures }) => failures.map(({ seed }) => seed));
  expect(seeds.length).toBeGreaterThan(0);
  for (const seed of seeds) {
    const verdict = runSchedule(seed);
    if (verdict.failure !== undefined) expect.fail(explain(verdict));
  }
});

test("the same seed produces the same trace", () => {
  const verdict = runSchedule(7);
  expect(transcript(verdict)).toBe(transcript(verdict));
  expect(runSchedule(7)).toEqual(verdict);
});
