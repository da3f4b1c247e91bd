/** The simulation must detect each deliberate bug with a schedule or scenario that the real core passes. */
import { describe, expect, test } from "vitest";
import { mutants, noticed, runScenario, SEEDS_PER_SCENARIO } from "./mutants";

test.each(mutants)("the simulation detects the mutant $name ($breaks)", { timeout: 60_000 }, (mutant) => {
  expect(noticed(mutant), "the mutant was not detected").toBeDefined();
});

describe("the real Raft core passes the mutants' scenarios", () => {
  const told = mutants.flatMap(({ scenario }) =>
    scenario === undefined ? [] : [{ name: scenario.name, scenario }],
  );
  test.each(told)("$name", { timeout: 60_000 }, ({ scenario }) => {
    for (let seed = 1; seed <= SEEDS_PER_SCENARIO; seed++)
      expect(runScenario(scenario, { seed }), `with seed ${seed}`).toBeUndefined();
  });
});
