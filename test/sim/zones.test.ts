/** Commits that are stored in two zones (protocol.md, Zones) must survive the loss of either zone. */
import { describe, expect, test } from "vitest";
import type { ZoneDurabilityPolicy } from "../../agent/raft/core";
import { simulateHealthyCluster, hasLeaderOtherThan } from "./healthyCluster";
import type { SimulatedMember } from "./member";
import { runFaultSchedule, settleSimulation } from "./schedule";
import type { ClusterSimulation } from "./simulation";
import { chooseTestSize } from "../kit/variants";

const SEEDS = chooseTestSize({ quick: 5, full: 25 });

/** Puts the first `firstZoneSize` instances in one zone and the rest in another. */
const buildZoneRule = (
  rule: ZoneDurabilityPolicy["rule"],
  firstZoneSize: number,
  all = 7,
): ZoneDurabilityPolicy => ({
  rule,
  of: Object.fromEntries(Array.from({ length: all }, (_, i) => [`m-${i}`, i < firstZoneSize ? "a" : "b"])),
});

describe("a two-zone cluster maintains I13 under faults and recovers", () => {
  test.each([
    ["2+1 instances, zones required", 3, 2, "required"],
    ["2+1 instances, zones preferred", 3, 2, "preferred"],
    ["3+2 instances, zones required", 5, 3, "required"],
    ["4+1 instances, zones preferred", 5, 4, "preferred"],
    ["2+2 instances, zones required", 4, 2, "required"],
  ] as const)("%s", (_, voters, firstZoneSize, rule) => {
    for (let seed = 1; seed <= SEEDS; seed += 1) {
      const verdict = runFaultSchedule(seed, {
        shape: { voters, spares: 1 },
        zones: buildZoneRule(rule, firstZoneSize),
      });
      expect(verdict.failure, `seed ${seed}`).toBeUndefined();
    }
  });
});

/** Starts a cluster whose primary shares its zone with one replica. The other replica is in a second zone. */
function startTwoZoneCluster(rule: ZoneDurabilityPolicy["rule"], seed: number) {
  const { sim, leader } = simulateHealthyCluster({ seed, zones: buildZoneRule(rule, 2) });
  if (leader.name === "m-2") {
    leader.post({ type: "transfer", to: "m-0", reason: "requested" });
    sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
    sim.runUntil("the cluster has settled", 5_000, () => sim.unsettledReason() === undefined);
  }
  return { sim, here: [sim.member("m-0"), sim.member("m-1")], elsewhere: sim.member("m-2") };
}

const countCommitsDuring = (sim: ClusterSimulation, ms: number): number => {
  const { okWrites } = sim.clients;
  sim.run(ms);
  return sim.clients.okWrites - okWrites;
};

const kill = (members: readonly SimulatedMember[], ms: number): void =>
  members.forEach((one) => one.killPod(ms));

describe.each([1, 2, 3, 4, 5])("cross-zone acknowledgements, seed %i", (seed) => {
  test("the survivor has every acknowledged commit after the primary's zone and the majority are lost", () => {
    const { sim, here, elsewhere } = startTwoZoneCluster("required", seed);
    kill(here, 60_000);
    sim.run(50);
    const lost = sim.checker.acknowledgedCommits.filter(
      ({ tx }) => !elsewhere.mysqld.received.hasTransaction(tx),
    );
    expect(lost).toEqual([]);
    expect(sim.checker.acknowledgedCommits.length).toBeGreaterThan(5);
  });

  test("required: writes block while the other zone is down, and resume without a failover", () => {
    const { sim, elsewhere } = startTwoZoneCluster("required", seed);
    const { term } = sim.checker.newestWritableTerm;
    elsewhere.killPod(30_000);
    sim.run(100);
    expect(countCommitsDuring(sim, 25_000)).toBe(0);
    settleSimulation(sim);
    expect(sim.checker.newestWritableTerm.term).toBe(term);
  });

  test("preferred: writes resume while the other zone is down, and reach both zones again when it returns", () => {
    const { sim, elsewhere } = startTwoZoneCluster("preferred", seed);
    elsewhere.killPod(15_000);
    sim.run(6_000);
    expect(countCommitsDuring(sim, 5_000)).toBeGreaterThan(5);
    settleSimulation(sim);
    sim.clients.isPaused = false;
    sim.runUntil("commits reach both zones again", 5_000, () => {
      const role = sim.writableLeader()?.agent?.state.role;
      return role?.role === "leader" && role.ackRestriction?.isSuspended === false;
    });
  });
});
