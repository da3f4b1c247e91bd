/** Lagging or unhealthy replicas and stalls block writes only for a bounded time. */
import { expect, test } from "vitest";
import { runSimulationScenario } from "./mutants";
import * as scenarios from "./scenarios.availability";
import * as repair from "./scenarios.repair";

const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 5) }, (_, index) => index + 1);
const FIVE = { members: 5 };
const WITNESS = { shape: { voters: 2, witness: true } };
const ASYNC = { lossy: { waitMs: 0 } };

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
  ["a primary that keeps freezing is replaced within 20 s", scenarios.repeatedFreezesScenario],
  ["a primary that keeps freezing is replaced with five voters", scenarios.repeatedFreezesScenario, FIVE],
  ["a primary that keeps freezing is replaced with a witness", scenarios.repeatedFreezesScenario, WITNESS],
  ["an asynchronous primary that keeps freezing is replaced", scenarios.repeatedFreezesScenario, ASYNC],
  ["a freeze every ten seconds is ridden out", scenarios.occasionalFreezesScenario],
  ["equally starved members keep their roles", scenarios.equallyStarvedScenario],
  ["stalls that follow the primary role move it only once", scenarios.stallsFollowTheRoleScenario],
  ["FLUSH on every replica interrupts nothing", repair.flushedReplicasScenario],
  ["FLUSH on the only replica interrupts nothing", repair.flushedReplicasScenario, WITNESS],
  ["FLUSH on asynchronous replicas interrupts nothing", repair.flushedReplicasScenario, ASYNC],
  ["one of two flushed replicas is elected", repair.flushedReplicasAndLostPrimaryScenario],
  ["one of four flushed replicas is elected", repair.flushedReplicasAndLostPrimaryScenario, FIVE],
  ["a flushed replica is elected after a restart", repair.flushedReplicasAndRestartsScenario],
  ["a write between two FLUSH statements is errant", repair.writeAmongFlushesScenario],
  ["the crashed primary returns if every applier has stopped", repair.stoppedAppliersAndCrashScenario],
  ["the only intact member keeps its data when all restart", repair.stoppedAppliersAndRestartsScenario],
  ["the only intact asynchronous member keeps its data", repair.stoppedAppliersAndRestartsScenario, ASYNC],
  ["the primary may crash at any point of a rebuild", repair.crashDuringRebuildScenario],
  ["diverged replicas are rebuilt from a closed leader", repair.divergedReplicasScenario],
])("%s", { timeout: 120_000 }, (_title, scenario, options = {}) => {
  for (const seed of SEEDS)
    expect(runSimulationScenario(scenario, { ...options, seed }), `with seed ${seed}`).toBeUndefined();
});
