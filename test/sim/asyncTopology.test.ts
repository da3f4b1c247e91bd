/**
 * `topology: async` (protocol.md, Asynchronous clusters): events report every lost commit, and planned
 * changes lose none.
 */
import { describe, expect, test } from "vitest";
import { simulateHealthyCluster, hasLeaderOtherThan } from "./healthyCluster";
import { runFaultSchedule, settleSimulation, shrinkFailingSchedule, traceFaultSchedule } from "./schedule";
import type { ClusterSimulation } from "./simulation";

const SEEDS = 60;

describe("an asynchronous cluster recovers from faults and reports every lost transaction", () => {
  test.each([
    ["three instances", { voters: 3, spares: 1 }, 0],
    ["three instances with a failover wait", { voters: 3 }, 3_000],
    ["five instances", { voters: 5 }, 0],
    ["two instances and a witness", { voters: 2, witness: true }, 0],
  ] as const)("%s", (_, shape, waitMs) => {
    const options = { shape, lossy: { waitMs } };
    let [lost, acknowledged] = [0, 0];
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const verdict = runFaultSchedule(seed, options);
      lost += verdict.lostCommits;
      acknowledged += verdict.acknowledged;
      if (verdict.failure === undefined) continue;
      const shrunk = shrinkFailingSchedule(verdict, options);
      expect.fail(`seed ${seed}: ${verdict.failure}\n${traceFaultSchedule(shrunk, options, 80)}`);
    }
    // The faults must cause some data loss, but only a little.
    expect(lost).toBeGreaterThan(0);
    expect(lost / acknowledged).toBeLessThan(0.05);
  });
});

const lossy = { waitMs: 0 };
const isSettledWithLossy = (sim: ClusterSimulation, wanted: boolean) => (): boolean =>
  sim.unsettledReason() === undefined && (sim.writableLeader()?.durable.config?.lossy === true) === wanted;

describe.each([1, 2, 3, 4, 5, 6, 7, 8])("asynchronous topology, seed %i", (seed) => {
  test("a switchover loses no commits", () => {
    const { sim, leader } = simulateHealthyCluster({ seed, lossy });
    leader.post({ type: "transfer", reason: "requested" });
    sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
    settleSimulation(sim);
    expect(sim.checker.lostCommits).toBe(0);
  });

  test("the primary abandons a switchover and resumes if no replica has caught up", () => {
    const { sim, leader, followers } = simulateHealthyCluster({ seed, lossy });
    // The followers receive heartbeats, but no transactions.
    for (const { name } of followers) leader.mysqld.excludeReplica(name);
    sim.run(300);
    const { term } = leader.durable;
    leader.post({ type: "transfer", reason: "requested" });
    sim.runUntil(
      "the leader accepts writes again",
      5_000,
      () => sim.writableLeader() === leader && leader.durable.term > term,
    );
    settleSimulation(sim);
    expect(sim.checker.lostCommits).toBe(0);
  });

  test("changing between async and raft under load takes effect without an election", () => {
    const { sim } = simulateHealthyCluster({ seed, lossy });
    const { term } = sim.checker.newestWritableTerm;
    sim.controller.lossy = undefined;
    sim.runUntil("semi-sync is enabled", 5_000, isSettledWithLossy(sim, false));
    sim.run(500);
    expect(sim.checker.acknowledgedCommits.at(-1)?.isLossy).toBe(false);
    sim.controller.lossy = lossy;
    sim.runUntil("semi-sync is disabled", 5_000, isSettledWithLossy(sim, true));
    sim.run(500);
    expect(sim.checker.acknowledgedCommits.at(-1)?.isLossy).toBe(true);
    expect(sim.checker.newestWritableTerm.term).toBe(term);
    settleSimulation(sim);
  });
});
