/** Membership, witness and recovery scenarios under load, which check the guarantees and the write pauses. */
import { expect, test } from "vitest";
import { healthyCluster, leaderOf, newLeader } from "./healthyCluster";
import { settle } from "./schedule";
import type { Simulation } from "./simulation";

const names = (sim: Simulation): string[] =>
  (sim.newestConfig()?.voters ?? []).map((id) => id.slice(0, id.indexOf("."))).sort();

/** Returns the longest simulated time without an acknowledged commit before `until` holds. */
function longestPause(sim: Simulation, limitMs: number, until: () => boolean): number {
  let [last, ok, longest] = [sim.clock.now, sim.clients.ok, 0];
  const reached = sim.reaches(limitMs, () => {
    const { now } = sim.clock;
    if (sim.clients.ok > ok) [last, ok] = [now, sim.clients.ok];
    longest = Math.max(longest, now - last);
    return until();
  });
  expect(reached, sim.whyUnsettled()).toBe(true);
  return longest;
}

test("scales from three to five voters and back under load without a failover", () => {
  const { sim, leader } = healthyCluster({ shape: { voters: 3, spares: 2 } });
  for (const name of ["m-3", "m-4"]) sim.controller.add("voter", name);
  const five = longestPause(sim, 15_000, () => names(sim).length === 5 && sim.whyUnsettled() === undefined);
  for (const name of ["m-3", "m-4"]) if (name !== leader.name) sim.controller.drop(name);
  const three = longestPause(sim, 15_000, () => names(sim).length === 3 && sim.whyUnsettled() === undefined);
  expect(leaderOf(sim)).toBe(leader);
  expect(Math.max(five, three)).toBeLessThan(500);
  settle(sim);
});

test("switches over before removing the leader during scale-in", () => {
  const { sim, leader } = healthyCluster();
  sim.controller.drop(leader.name);
  const pause = longestPause(sim, 15_000, () => names(sim).length === 2 && sim.whyUnsettled() === undefined);
  expect(leaderOf(sim)).not.toBe(leader);
  expect(pause).toBeLessThan(1_000);
  settle(sim);
});

test("automatically replaces a voter whose volume was wiped", () => {
  const { sim, f1 } = healthyCluster();
  const before = f1.memberId;
  f1.killPod(100);
  f1.wipe();
  longestPause(sim, 15_000, () => f1.memberId !== before && sim.whyUnsettled() === undefined);
  expect(sim.newestConfig()?.voters).toContain(f1.memberId);
  expect(sim.newestConfig()?.voters).not.toContain(before);
  settle(sim);
});

test("two instances and a witness resume writes two election timeouts after losing the replica, and restore semi-sync when it returns", () => {
  const { sim, leader, followers } = healthyCluster({ shape: { voters: 2, witness: true } });
  const other = followers.find(({ dataless }) => !dataless);
  other?.killPod(9_000);
  const alone = longestPause(sim, 6_000, () => sim.newestConfig()?.k === 0 && !leader.mysqld.semisync);
  expect(alone).toBeLessThan(2 * sim.tuning.electionMaxMs + 1_000);
  const { ok } = sim.clients;
  sim.runUntil("the leader commits without a replica", 1_000, () => sim.clients.ok > ok + 3);
  longestPause(sim, 20_000, () => sim.newestConfig()?.k === 1 && sim.whyUnsettled() === undefined);
  settle(sim);
});

test("two instances and a witness fail over when the leader is lost", () => {
  const { sim, leader } = healthyCluster({ shape: { voters: 2, witness: true } });
  leader.killPod(12_000);
  sim.runUntil("the remaining instance accepts writes", 9_000, newLeader(sim, leader));
  expect(names(sim)).not.toContain(leader.name);
  settle(sim);
});

test("two instances without a witness stop accepting writes when one is lost, and remove no voter", () => {
  const { sim, followers } = healthyCluster({ members: 2 });
  followers[0]?.killPod(12_000);
  sim.run(3_000);
  const { ok } = sim.clients;
  sim.run(7_000);
  expect(sim.clients.ok).toBe(ok);
  expect(names(sim)).toHaveLength(2);
  settle(sim);
});

test("learners replicate without acknowledging, and can be promoted to grow one voter to three", () => {
  const { sim, leader } = healthyCluster({ shape: { voters: 1, learners: 2 } });
  expect(sim.newestConfig()?.voters).toEqual([leader.memberId]);
  sim.runUntil("the learners replicate", 5_000, () => sim.whyUnsettled() === undefined);
  for (const name of ["m-0", "m-1", "m-2"]) sim.controller.add("voter", name);
  longestPause(sim, 15_000, () => names(sim).length === 3 && sim.whyUnsettled() === undefined);
  expect(leader.mysqld).toMatchObject({ semisync: true, k: 1 });
  settle(sim);
});
