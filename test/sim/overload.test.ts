/** Slow disks and stalled agents cause a failover only when a failover helps. */
import { expect, test } from "vitest";
import { simulateHealthyCluster, requireWritableLeader, hasLeaderOtherThan } from "./healthyCluster";
import { settleSimulation } from "./schedule";

const SEEDS = [1, 2, 3, 4, 5];

function slowDown(member, minMs, maxMs) {
  member.slowDiskUntil = Infinity;
  member.slowWriteMs = [minMs, maxMs];
}

const awaitVoters = (sim, count) =>
  sim.runUntil(
    `${count} voters`,
    120_000,
    () => sim.newestConfig().voters.length === count && sim.unsettledReason() === undefined,
  );

test.each(SEEDS)(
  "scaling from 3 to 5 and back keeps the primary when disk writes outlast the lease (seed %i)",
  (seed) => {
    const { sim, leader } = simulateHealthyCluster({ seed, shape: { voters: 3, spares: 2 } });
    const { term } = leader.durable;
    for (const member of sim.members) slowDown(member, 100, 1_500);
    for (const name of ["m-3", "m-4"]) sim.controller.addMember("voter", name);
    awaitVoters(sim, 5);
    for (const name of ["m-3", "m-4"]) sim.controller.removeMember(name);
    awaitVoters(sim, 3);
    expect(requireWritableLeader(sim).durable.term).toBe(term);
  },
);

/** Returns a cluster whose leader has just started a write that takes a minute. */
function createClusterWithHungLeader() {
  const { sim, leader } = simulateHealthyCluster({ shape: { voters: 3, spares: 1 } });
  slowDown(leader, 60_000, 60_001);
  sim.controller.addMember("voter", "m-3");
  sim.runUntil("the leader writes its state", 15_000, () => leader.agent.state.durable !== leader.durable);
  return { sim, leader };
}

test("a leader whose disk hangs is replaced after a grace period", () => {
  const { sim, leader } = createClusterWithHungLeader();
  sim.run(4_000);
  expect(requireWritableLeader(sim)).toBe(leader);
  expect(sim.tryRunUntil(5_000, hasLeaderOtherThan(sim, leader))).toBe(true);
});

test("a leader whose mysqld dies during a slow write gets no grace period", () => {
  const { sim, leader } = createClusterWithHungLeader();
  leader.killMysqld("scenario");
  expect(sim.tryRunUntil(2 * sim.tuning.electionMaxMs, hasLeaderOtherThan(sim, leader))).toBe(true);
});

test("a single instance keeps serving while its agent is stalled", () => {
  const { sim, leader } = simulateHealthyCluster({ shape: { voters: 1 } });
  const { term } = leader.durable;
  leader.stalledUntil = sim.clock.now + 10_000;
  expect(sim.tryRunUntil(15_000, () => !leader.mysqld.openForWrites)).toBe(false);
  expect(requireWritableLeader(sim).durable.term).toBe(term);
});

test("I7: the watchdog fences a stalled primary again after a single instance is scaled out", () => {
  const { sim, leader } = simulateHealthyCluster({ shape: { voters: 1, spares: 2 } });
  for (const name of ["m-1", "m-2"]) sim.controller.addMember("voter", name);
  awaitVoters(sim, 3);
  leader.stalledUntil = sim.clock.now + 10_000;
  expect(sim.tryRunUntil(5_000, () => !leader.mysqld.isUp)).toBe(true);
  settleSimulation(sim);
});

test.each(SEEDS)("scaling from 3 to 1 keeps the primary when its disk is slow (seed %i)", (seed) => {
  const { sim, leader, followers } = simulateHealthyCluster({ seed, shape: { voters: 3 } });
  slowDown(leader, 3_000, 4_000);
  for (const { name } of followers) sim.controller.removeMember(name);
  expect(sim.tryRunUntil(30_000, () => !leader.mysqld.openForWrites)).toBe(false);
  expect(leader.durable.config.voters).toHaveLength(1);
});

test.each(SEEDS)("scaling from 1 to 3 keeps the primary when its disk is slow (seed %i)", (seed) => {
  const { sim, leader } = simulateHealthyCluster({ seed, shape: { voters: 1, spares: 2 } });
  const { term } = leader.durable;
  slowDown(leader, 1_000, 3_000);
  for (const name of ["m-1", "m-2"]) sim.controller.addMember("voter", name);
  awaitVoters(sim, 3);
  expect(requireWritableLeader(sim).durable.term).toBe(term);
});
