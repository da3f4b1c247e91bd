/** The simulation must detect each deliberate bug with a schedule or scenario that the real core passes. */
import { describe, expect, test } from "vitest";
import { RAFT_MUTANTS, detectMutant, runSimulationScenario, SEEDS_PER_SCENARIO } from "./mutants";

test.each(RAFT_MUTANTS)(
  "the simulation detects the mutant $name ($expectedViolation)",
  { timeout: 60_000 },
  (mutant) => {
    expect(detectMutant(mutant), "the mutant was not detected").toBeDefined();
  },
);

describe("the real Raft core passes the mutants' scenarios", () => {
  const cases = RAFT_MUTANTS.flatMap(({ scenario }) =>
    scenario === undefined ? [] : [{ name: scenario.name, scenario }],
  );
  test.each(cases)("$name", { timeout: 60_000 }, ({ scenario }) => {
    for (let seed = 1; seed <= SEEDS_PER_SCENARIO; seed++)
      expect(runSimulationScenario(scenario, { seed }), `with seed ${seed}`).toBeUndefined();
  });
});
