/** A scenario for every failure branch in protocol.md, each with a fixed seed and fixed faults. */
import { describe, expect, test } from "vitest";
import { STALL_TOLERANCE_MS } from "../../agent/raft/core";
import { simulateHealthyCluster, requireWritableLeader, hasLeaderOtherThan } from "./healthyCluster";
import { removeLongTimeoutVotersScenario } from "./scenarios.membership";
import type { SimulatedMember } from "./member";
import { settleSimulation } from "./schedule";
import type { ClusterSimulation } from "./simulation";

/** Blocks replication, so that the leader's binary log grows a tail of unacknowledged transactions. */
function growTail(sim: ClusterSimulation, leader: SimulatedMember): void {
  for (const { name } of sim.members) if (name !== leader.name) sim.network.block(leader.name, name);
  sim.runUntil("the leader has unacknowledged commits", 300, () => leader.mysqld.waitingCommits >= 3);
}

const listEventReasons = (sim: ClusterSimulation, { name }: SimulatedMember): string[] =>
  sim.events.filter(({ member }) => member === name).map(({ event }) => event.type);

describe("a former primary", () => {
  test("discards its unacknowledged transactions after a crash and gets a new server UUID", () => {
    const { sim, leader } = simulateHealthyCluster();
    growTail(sim, leader);
    const tail = leader.mysqld.volume.binlog.slice(leader.mysqld.volume.committedCount);
    const { uuid } = leader.mysqld.volume;
    leader.killMysqld("scenario");
    sim.run(150); // Data in transit is lost.
    sim.network.heal();
    settleSimulation(sim);
    expect(requireWritableLeader(sim)).not.toBe(leader);
    expect(listEventReasons(sim, leader)).toContain("Rewound");
    expect(leader.mysqld.volume.uuid).not.toBe(uuid);
    for (const { mysqld } of sim.members)
      expect(tail.filter((tx) => mysqld.received.hasTransaction(tx))).toEqual([]);
  });

  test("keeps mysqld stopped throughout a partition, then rewinds without a clone", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    growTail(sim, leader);
    for (const { name } of followers) sim.network.block(name, leader.name);
    leader.killMysqld("scenario");
    sim.run(60_000);
    expect(requireWritableLeader(sim)).not.toBe(leader);
    expect([leader.mysqld.isUp, leader.durable.isTailCommitted]).toEqual([false, false]);
    sim.network.heal();
    settleSimulation(sim);
    expect(listEventReasons(sim, leader)).toContain("Rewound");
    expect(listEventReasons(sim, leader)).not.toContain("Cloned");
  });

  test("starts without rewinding if a majority has no leader, and wins with its larger GTID set", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    growTail(sim, leader);
    const tail = leader.mysqld.volume.binlog.slice(leader.mysqld.volume.committedCount);
    leader.killPod(50);
    for (const [at, one] of followers.entries()) one.killPod(9_000 + at * 6_000);
    sim.network.heal();
    sim.run(8_500);
    expect(leader.durable).toMatchObject({ mayHaveTail: true, isTailCommitted: false });
    sim.runUntil("the former primary starts without rewinding", 4_000, () => leader.durable.isTailCommitted);
    settleSimulation(sim);
    expect(requireWritableLeader(sim)).toBe(leader);
    for (const { mysqld } of sim.members)
      expect(tail.filter((tx) => !mysqld.received.hasTransaction(tx))).toEqual([]);
  });

  test("is cloned if it loses the election after crash recovery has committed its unacknowledged transactions", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    growTail(sim, leader);
    followers[1]?.killPod(12_000); // No election can now succeed without the former primary.
    leader.killMysqld("scenario");
    sim.runUntil(
      "the former primary starts without rewinding",
      11_000,
      () => leader.durable.isTailCommitted && leader.mysqld.isUp,
    );
    leader.killPod(20_000);
    sim.network.heal();
    settleSimulation(sim);
    expect(listEventReasons(sim, leader)).toEqual(
      expect.arrayContaining(["TransactionsDiscarded", "Cloned"]),
    );
    expect(leader.durable.errantGtids).toBe("");
  });

  test("is fenced and never resumes its term if its agent restarts while mysqld is writable", () => {
    const { sim, leader } = simulateHealthyCluster();
    const { term } = leader.durable;
    leader.killAgent(100);
    sim.runUntil("the agent is back", 1_000, () => leader.agent !== undefined);
    sim.runUntil("the former primary is fenced", 200, () => !leader.mysqld.openForWrites);
    settleSimulation(sim);
    expect(requireWritableLeader(sim).durable.term).toBeGreaterThan(term);
    expect(sim.checker.electionWins.filter((win) => win.term === term)).toHaveLength(1);
  });
});

describe("elections", () => {
  test("the follower with the larger GTID set withholds its vote and wins", () => {
    const { sim, leader, f1, f2 } = simulateHealthyCluster();
    sim.network.block(leader.name, f1.name);
    sim.network.block(f1.name, leader.name);
    sim.runUntil(
      "the second follower is ahead",
      400,
      () => f2.mysqld.received.size > f1.mysqld.received.size + 2,
    );
    leader.killPod(20_000);
    sim.runUntil("a new leader accepts writes", 6_000, hasLeaderOtherThan(sim, leader));
    expect(requireWritableLeader(sim)).toBe(f2);
    expect(
      sim.checker.electionWins.some(({ member }) => member === f1.name && sim.writableLeader() !== f1),
    ).toBe(false);
  });

  test("a mysqld crash causes a failover without waiting for the election timeout", () => {
    const { sim, leader } = simulateHealthyCluster();
    const at = sim.clock.now;
    leader.killMysqld("scenario");
    sim.runUntil("a new leader accepts writes", sim.tuning.electionMinMs, hasLeaderOtherThan(sim, leader));
    expect(sim.clock.now - at).toBeLessThan(sim.tuning.electionMinMs);
  });

  test("SIGTERM causes a switchover that interrupts at most one commit per writer", () => {
    const { sim, leader } = simulateHealthyCluster();
    const { unknownOutcomes } = sim.clients;
    leader.shutdown(500);
    sim.runUntil("a new leader accepts writes", 1_500, hasLeaderOtherThan(sim, leader));
    expect(listEventReasons(sim, requireWritableLeader(sim))).toContain("SwitchedOver");
    expect(sim.clients.unknownOutcomes - unknownOutcomes).toBeLessThanOrEqual(3); // There are three writers.
    settleSimulation(sim);
  });

  test("a leader that receives no replies steps down, so that its heartbeats do not prevent an election", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    for (const { name } of followers) sim.network.block(name, leader.name);
    sim.runUntil(
      "the leader steps down",
      STALL_TOLERANCE_MS + 300,
      () => leader.agent?.state.role.role === "follower",
    );
    sim.runUntil("a new leader accepts writes", 4_000, hasLeaderOtherThan(sim, leader));
    expect(leader.mysqld.openForWrites).toBe(false);
    sim.network.heal();
    settleSimulation(sim);
  });

  test("a follower that returns from a partition does not disrupt the leader", () => {
    const { sim, leader, f1 } = simulateHealthyCluster();
    const { term } = leader.durable;
    for (const { name } of sim.members)
      if (name !== f1.name) {
        sim.network.block(name, f1.name);
        sim.network.block(f1.name, name);
      }
    sim.run(4_000);
    sim.network.heal();
    settleSimulation(sim);
    expect(requireWritableLeader(sim)).toBe(leader);
    expect(leader.durable.term).toBe(term);
  });

  test("restarting the entire cluster loses no acknowledged commit", () => {
    const { sim } = simulateHealthyCluster();
    const acknowledged = sim.checker.acknowledgedCommits.length;
    for (const member of sim.members) member.killPod(300);
    settleSimulation(sim); // The invariant checker verifies every commit.
    expect(acknowledged).toBeGreaterThan(20);
  });

  test("five members keep accepting writes after losing two", () => {
    const { sim, leader, f1 } = simulateHealthyCluster({ members: 5 });
    leader.killPod(15_000);
    f1.killPod(15_000);
    sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
    const { okWrites } = sim.clients;
    sim.run(1_000);
    expect(sim.clients.okWrites).toBeGreaterThan(okWrites);
    settleSimulation(sim);
  });
});

describe("power loss", () => {
  test("after all members lose power, the replicas re-elect the last leader and keep their data", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    for (const member of sim.members) {
      member.killPod(500);
      member.losePower(5);
    }
    settleSimulation(sim);
    expect(requireWritableLeader(sim)).toBe(leader);
    for (const one of followers) {
      expect(listEventReasons(sim, one)).toContain("RecoveredAfterPowerLoss");
      expect(listEventReasons(sim, one)).not.toContain("Cloned");
    }
  });

  test("replicas that lost power elect no leader while the last leader is down", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    leader.killPod(60_000);
    for (const one of followers) {
      one.killPod(500);
      one.losePower(5);
    }
    sim.run(15_000);
    expect(sim.writableLeader()).toBeUndefined();
    expect(sim.checker.electionWins).toHaveLength(1);
  });
});

describe("a member whose data directory was emptied while its agent state remains", () => {
  test("does not help to elect a candidate that is missing commits which it had acknowledged", () => {
    const { sim, leader, f1, f2 } = simulateHealthyCluster();
    for (const { name } of [leader, f1]) sim.network.block(name, f2.name);
    sim.run(2_000); // Only f1 acknowledges these commits.
    leader.killPod(20_000);
    f1.killPod(500);
    f1.emptyData();
    sim.network.heal();
    sim.run(15_000);
    expect(sim.writableLeader()).toBeUndefined();
    settleSimulation(sim);
    expect(listEventReasons(sim, f1)).toContain("Cloned");
  });

  test("is replaced and cloned if it was the leader", () => {
    const { sim, leader } = simulateHealthyCluster();
    leader.killPod(500);
    leader.emptyData();
    settleSimulation(sim);
    expect(requireWritableLeader(sim)).not.toBe(leader);
    expect(listEventReasons(sim, leader)).toContain("Cloned");
  });
});

describe("promotion and clones", () => {
  test("a new leader that fails to apply its relay log transfers leadership to another member", () => {
    const { sim, leader, f1 } = simulateHealthyCluster();
    f1.failingActions.add("drain");
    leader.post({ type: "transfer", to: f1.name, reason: "requested" });
    sim.runUntil("a new leader accepts writes", 6_000, () => {
      const open = sim.writableLeader();
      return open !== undefined && open.durable.term > 1;
    });
    expect(requireWritableLeader(sim)).not.toBe(f1);
    expect(sim.checker.electionWins.map(({ member }) => member)).toContain(f1.name);
    settleSimulation(sim);
  });

  test("an interrupted clone is restarted", () => {
    const { sim, f1 } = simulateHealthyCluster();
    f1.post({ type: "rebuild" });
    sim.runUntil("the clone has deleted the old data", 2_000, () => f1.mysqld.volume.hasUnfinishedClone);
    f1.killPod(200);
    settleSimulation(sim);
    expect(listEventReasons(sim, f1)).toContain("Cloned");
    expect(f1.durable).toMatchObject({ cloning: false, abstain: false });
  });

  test("mysqld is restarted if its exit is reported before its last response", () => {
    const { sim, leader, f1, f2 } = simulateHealthyCluster();
    for (const { name } of [leader, f2]) sim.network.block(f1.name, name); // Without a donor, f1 must keep its data.
    f1.post({ type: "rebuild" });
    f1.mysqld.stoppedUntil = sim.clock.now + 900;
    sim.run(600);
    f1.killMysqld("scenario");
    sim.run(600);
    sim.network.heal();
    settleSimulation(sim);
  });

  test("a former leader's delayed EndpointSlice update does not overwrite a newer one", () => {
    const { sim, leader } = simulateHealthyCluster();
    sim.apiDownUntil = sim.clock.now + 6_000;
    leader.killMysqld("scenario");
    sim.runUntil("a new leader accepts writes", 3_000, hasLeaderOtherThan(sim, leader));
    const second = requireWritableLeader(sim);
    second.killMysqld("scenario");
    sim.runUntil("a third term opens", 5_000, hasLeaderOtherThan(sim, second));
    const { member, term } = sim.checker.newestWritableTerm;
    sim.run(8_000);
    expect(sim.endpointSlice).toMatchObject({ member, term });
  });

  test("a replica with errant transactions is quarantined and serves no reads until it is rebuilt", () => {
    const { sim, leader, f1, f2 } = simulateHealthyCluster();
    f1.mysqld.writeErrantTransaction();
    for (const { name } of [leader, f2]) sim.network.block(f1.name, name); // Otherwise f1 would win with its larger GTID set.
    leader.post({ type: "transfer", to: f2.name, reason: "requested" });
    sim.runUntil("the switchover target accepts writes", 3_000, () => sim.writableLeader() === f2);
    sim.network.heal();
    sim.runUntil("the errant transaction is detected", 2_000, () => f1.durable.errantGtids !== "");
    sim.run(3_000);
    expect(f1.mysqld).toMatchObject({ offline: true, receiver: undefined });
    f1.post({ type: "rebuild" });
    settleSimulation(sim);
    expect(f1.durable.errantGtids).toBe("");
  });

  test("errant transactions on a replica are detected without a change of leader", () => {
    const { sim, leader, f1, f2 } = simulateHealthyCluster();
    f1.mysqld.writeErrantTransaction();
    sim.runUntil("the errant transaction is detected", 2_000, () => f1.durable.errantGtids !== "");
    expect(f1.mysqld).toMatchObject({ offline: true, receiver: undefined });
    expect(listEventReasons(sim, f1)).toContain("Diverged");
    leader.post({ type: "transfer", to: f2.name, reason: "requested" });
    sim.runUntil(
      "the switchover completes without the diverged replica",
      3_000,
      () => sim.writableLeader() === f2,
    );
    sim.run(200); // A heartbeat tells the replica that the new leader has drained.
    f1.post({ type: "rebuild" });
    settleSimulation(sim);
    expect(f1.durable.errantGtids).toBe("");
  });

  test("onDivergence: rebuild rebuilds a diverged replica automatically, but not twice within an hour", () => {
    const { sim, f1 } = simulateHealthyCluster();
    sim.controller.rebuildDiverged = true;
    sim.run(3_000); // Wait for the new intent to arrive.
    f1.mysqld.writeErrantTransaction();
    sim.runUntil("the errant transaction is detected", 2_000, () => f1.durable.errantGtids !== "");
    settleSimulation(sim);
    expect(f1.durable.errantGtids).toBe("");
    expect(listEventReasons(sim, f1)).toEqual(
      expect.arrayContaining(["Diverged", "TransactionsDiscarded", "Cloned"]),
    );
    f1.mysqld.writeErrantTransaction();
    sim.runUntil("the second errant transaction is detected", 2_000, () => f1.durable.errantGtids !== "");
    sim.run(10_000);
    expect(f1.durable).toMatchObject({ errantGtids: expect.stringContaining(":") as string, cloning: false });
  });

  test("a nudge row releases a commit whose acknowledgement was lost with its connection", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    for (const { name } of followers) sim.network.block(name, leader.name);
    sim.runUntil("a commit waits", 200, () => leader.mysqld.waitingCommits > 0);
    sim.clients.isPaused = true;
    sim.run(20);
    for (const { mysqld } of followers) mysqld.receiver?.dumpThread?.dropConnection();
    sim.network.heal();
    sim.runUntil("no commit is waiting", 1_500, () => leader.mysqld.waitingCommits === 0);
    expect(leader.mysqld.volume.binlog.some(({ kind }) => kind === "nudge")).toBe(true);
    sim.clients.isPaused = false;
    settleSimulation(sim);
  });
});

describe("a machine that is short of CPU", () => {
  const SETTLED_MS = 1_500;

  /** Suspends the leader's agent for `times` minimum election timeouts, then lets it run for one more. */
  function stall(sim: ClusterSimulation, leader: SimulatedMember, times: number): void {
    const { electionMinMs } = sim.desiredTuning;
    leader.stalledUntil = sim.clock.now + times * electionMinMs;
    sim.run((times + 1) * electionMinMs);
  }

  test("late heartbeats extend the followers' timeouts, so that a longer stall causes no election", () => {
    const { sim, leader } = simulateHealthyCluster();
    sim.desiredTuning = sim.tuningFor(2_000);
    sim.run(SETTLED_MS);
    for (const times of [0.6, 0.6, 0.6, 1.5, 1.5, 3]) stall(sim, leader, times);
    expect(requireWritableLeader(sim)).toBe(leader);
    expect(sim.checker.electionWins).toHaveLength(1);
  });

  test("the timeout is extended immediately while a pod is down and no election could succeed without the leader", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    sim.desiredTuning = sim.tuningFor(2_000);
    sim.run(SETTLED_MS);
    followers[0]?.killPod(10_000);
    sim.run(SETTLED_MS);
    stall(sim, leader, 3);
    expect(requireWritableLeader(sim)).toBe(leader);
    expect(sim.checker.electionWins).toHaveLength(1);
    // Once the pod is back, a failover must be as fast as usual.
    sim.run(10_000);
    leader.killPod(60_000);
    sim.runUntil("a new leader accepts writes", 4_000, hasLeaderOtherThan(sim, leader));
  });

  test("I7: the lease stays safe when two voters with long timeouts are removed and the leader is partitioned", () => {
    for (let seed = 1; seed <= 10; seed++) removeLongTimeoutVotersScenario({ seed });
  });

  test("a leader whose heartbeats were never late gets no extended timeout", () => {
    const { sim, leader, followers } = simulateHealthyCluster();
    sim.desiredTuning = sim.tuningFor(2_000);
    sim.run(SETTLED_MS);
    for (const { name } of followers) sim.network.cutOff([leader.name, name]);
    sim.runUntil("a new leader accepts writes", 2_700, hasLeaderOtherThan(sim, leader));
  });
});
