/** Lagging replicas and short stalls block writes only for a bounded time. */
import { expect, test } from "vitest";
import { runSimulationScenario } from "./mutants";
import * as scenarios from "./scenarios.availability";

const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 5) }, (_, index) => index + 1);
const FIVE = { members: 5 };
const WITNESS = { shape: { voters: 2, witness: true } };

test.each([
  ["a current replica opens at once after a crash", scenarios.oneLaggardAndCrashScenario],
  ["a current replica opens at once after a lost node", scenarios.oneLaggardAndLostNodeScenario],
  ["the restarted primary opens again if all replicas lag", scenarios.allLagAndCrashScenario],
  ["the restarted primary opens again if all four replicas lag", scenarios.allLagAndCrashScenario, FIVE],
  ["a laggard that alone has the last commits applies them", scenarios.onlyLaggardHasLastCommitsScenario],
  ["a short freeze of the primary is ridden out", scenarios.shortFreezeScenario],
  ["a short freeze of the primary is ridden out with five voters", scenarios.shortFreezeScenario, FIVE],
  ["a short freeze of the primary is ridden out with a witness", scenarios.shortFreezeScenario, WITNESS],
  ["a short freeze is ridden out with round trips of 160 ms", scenarios.shortDistantFreezeScenario],
  ["a short stall of the primary's agent is ridden out", scenarios.shortAgentStallScenario],
  ["a short freeze of all members is ridden out", scenarios.shortFreezeOfAllScenario],
  ["a short cut between all members is ridden out", scenarios.shortCutScenario],
  ["a short cut between five members is ridden out", scenarios.shortCutScenario, FIVE],
  ["a primary that stays frozen is replaced within 4 s", scenarios.longFreezeScenario],
  ["a primary that receives nothing is replaced within 4 s", scenarios.deafPrimaryScenario],
  ["a primary that can send nothing is replaced within 4 s", scenarios.mutePrimaryScenario],
  ["followers do not wait for a lost node", scenarios.lostNodeScenario],
  ["followers do not wait for a lost pod", scenarios.lostPodScenario],
  ["followers do not wait for a restarted agent", scenarios.quickAgentRestartScenario],
  ["a replaced primary does not resume", scenarios.lateWakeUpScenario],
  ["the former primary is rewound, not cloned, after a long cut", scenarios.longCutScenario],
  ["the former primary restarts if its vote is needed", scenarios.crashWithMissingVoterScenario],
])("%s", { timeout: 120_000 }, (_title, scenario, options = {}) => {
  for (const seed of SEEDS)
    expect(runSimulationScenario(scenario, { ...options, seed }), `with seed ${seed}`).toBeUndefined();
});
