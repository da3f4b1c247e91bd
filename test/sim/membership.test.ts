/** Membership, witness and recovery scenarios under load, which check the guarantees and the write pauses. */
import { expect, test } from "vitest";
import { simulateHealthyCluster, requireWritableLeader, hasLeaderOtherThan } from "./healthyCluster";
import { settleSimulation } from "./schedule";
import type { ClusterSimulation } from "./simulation";

const listVoterNames = (sim: ClusterSimulation): string[] =>
  (sim.newestConfig()?.voters ?? []).map((id) => id.slice(0, id.indexOf("."))).sort();

/** Returns the longest simulated time without an acknowledged commit before `until` holds. */
function measureLongestPause(sim: ClusterSimulation, limitMs: number, until: () => boolean): number {
  let [last, ok, longest] = [sim.clock.now, sim.clients.okWrites, 0];
  const reached = sim.tryRunUntil(limitMs, () => {
    const { now } = sim.clock;
    if (sim.clients.okWrites > ok) [last, ok] = [now, sim.clients.okWrites];
    longest = Math.max(longest, now - last);
    return until();
  });
  expect(reached, sim.unsettledReason()).toBe(true);
  return longest;
}

test("scales from three to five voters and back under load without a failover", () => {
  const { sim, leader } = simulateHealthyCluster({ shape: { voters: 3, spares: 2 } });
  for (const name of ["m-3", "m-4"]) sim.controller.addMember("voter", name);
  const five = measureLongestPause(
    sim,
    15_000,
    () => listVoterNames(sim).length === 5 && sim.unsettledReason() === undefined,
  );
  for (const name of ["m-3", "m-4"]) if (name !== leader.name) sim.controller.removeMember(name);
  const three = measureLongestPause(
    sim,
    15_000,
    () => listVoterNames(sim).length === 3 && sim.unsettledReason() === undefined,
  );
  expect(requireWritableLeader(sim)).toBe(leader);
  expect(Math.max(five, three)).toBeLessThan(500);
  settleSimulation(sim);
});

test("switches over before removing the leader during scale-in", () => {
  const { sim, leader } = simulateHealthyCluster();
  sim.controller.removeMember(leader.name);
  const pause = measureLongestPause(
    sim,
    15_000,
    () => listVoterNames(sim).length === 2 && sim.unsettledReason() === undefined,
  );
  expect(requireWritableLeader(sim)).not.toBe(leader);
  expect(pause).toBeLessThan(1_000);
  settleSimulation(sim);
});

test("automatically replaces a voter whose volume was wiped", () => {
  const { sim, f1 } = simulateHealthyCluster();
  const before = f1.memberId;
  f1.killPod(100);
  f1.wipeVolume();
  measureLongestPause(sim, 15_000, () => f1.memberId !== before && sim.unsettledReason() === undefined);
  expect(sim.newestConfig()?.voters).toContain(f1.memberId);
  expect(sim.newestConfig()?.voters).not.toContain(before);
  settleSimulation(sim);
});

test("two instances and a witness resume writes two election timeouts after losing the replica, and restore semi-sync when it returns", () => {
  const { sim, leader, followers } = simulateHealthyCluster({ shape: { voters: 2, witness: true } });
  const other = followers.find(({ isWitness }) => !isWitness);
  other?.killPod(9_000);
  const alone = measureLongestPause(sim, 6_000, () => sim.newestConfig()?.k === 0 && !leader.mysqld.semisync);
  expect(alone).toBeLessThan(2 * sim.tuning.electionMaxMs + 1_000);
  const { okWrites } = sim.clients;
  sim.runUntil("the leader commits without a replica", 1_000, () => sim.clients.okWrites > okWrites + 3);
  measureLongestPause(sim, 20_000, () => sim.newestConfig()?.k === 1 && sim.unsettledReason() === undefined);
  settleSimulation(sim);
});

test("two instances and a witness fail over when the leader is lost", () => {
  const { sim, leader } = simulateHealthyCluster({ shape: { voters: 2, witness: true } });
  leader.killPod(12_000);
  sim.runUntil("the remaining instance accepts writes", 9_000, hasLeaderOtherThan(sim, leader));
  expect(listVoterNames(sim)).not.toContain(leader.name);
  settleSimulation(sim);
});

test("two instances without a witness stop accepting writes when one is lost, and remove no voter", () => {
  const { sim, followers } = simulateHealthyCluster({ members: 2 });
  followers[0]?.killPod(12_000);
  sim.run(3_000);
  const { okWrites } = sim.clients;
  sim.run(7_000);
  expect(sim.clients.okWrites).toBe(okWrites);
  expect(listVoterNames(sim)).toHaveLength(2);
  settleSimulation(sim);
});

test("learners replicate without acknowledging, and can be promoted to grow one voter to three", () => {
  const { sim, leader } = simulateHealthyCluster({ shape: { voters: 1, learners: 2 } });
  expect(sim.newestConfig()?.voters).toEqual([leader.memberId]);
  sim.runUntil("the learners replicate", 5_000, () => sim.unsettledReason() === undefined);
  for (const name of ["m-0", "m-1", "m-2"]) sim.controller.addMember("voter", name);
  measureLongestPause(
    sim,
    15_000,
    () => listVoterNames(sim).length === 3 && sim.unsettledReason() === undefined,
  );
  expect(leader.mysqld).toMatchObject({ semisync: true, requiredAcks: 1 });
  settleSimulation(sim);
});
