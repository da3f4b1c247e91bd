/** Every "else" of protocol.md as a scenario: the seed is fixed, the faults are chosen by hand. */
import { describe, expect, test } from "vitest";
import { healthyCluster, leaderOf, newLeader } from "./healthyCluster";
import { leaversWerePatient } from "./scenarios.membership";
import type { Member } from "./member";
import { settle } from "./schedule";
import type { Simulation } from "./simulation";

/** Commits reach nobody from here on: the leader's binary log grows a tail. */
function growTail(sim: Simulation, leader: Member): void {
  for (const { name } of sim.members) if (name !== leader.name) sim.network.block(leader.name, name);
  sim.runUntil("a tail", 300, () => leader.mysqld.waiting >= 3);
}

const toldBy = (sim: Simulation, { name }: Member): string[] =>
  sim.events.filter(({ member }) => member === name).map(({ event }) => event.what);

describe("the ex-primary", () => {
  test("killed with a tail nobody acknowledged, it is cut, and gets a new server UUID", () => {
    const { sim, leader } = healthyCluster();
    growTail(sim, leader);
    const tail = leader.mysqld.volume.binlog.slice(leader.mysqld.volume.committed);
    const { uuid } = leader.mysqld.volume;
    leader.killMysqld("scenario");
    sim.run(150); // What was on the wire is lost.
    sim.network.heal();
    settle(sim);
    expect(leaderOf(sim)).not.toBe(leader);
    expect(toldBy(sim, leader)).toContain("Rewound");
    expect(leader.mysqld.volume.uuid).not.toBe(uuid);
    for (const { mysqld } of sim.members) expect(tail.filter((tx) => mysqld.received.holds(tx))).toEqual([]);
  });

  test("cut off, it waits with its tail for as long as that takes, and needs no copy of all data afterwards", () => {
    const { sim, leader, followers } = healthyCluster();
    growTail(sim, leader);
    for (const { name } of followers) sim.network.block(name, leader.name);
    leader.killMysqld("scenario");
    sim.run(60_000);
    expect(leaderOf(sim)).not.toBe(leader);
    expect([leader.mysqld.up, leader.durable.uncut]).toEqual([false, false]);
    sim.network.heal();
    settle(sim);
    expect(toldBy(sim, leader)).toContain("Rewound");
    expect(toldBy(sim, leader)).not.toContain("Cloned");
  });

  test("where a majority hears no leader it starts uncut; its tail is then the better set, and wins", () => {
    const { sim, leader, followers } = healthyCluster();
    growTail(sim, leader);
    const tail = leader.mysqld.volume.binlog.slice(leader.mysqld.volume.committed);
    leader.killPod(50);
    for (const [at, one] of followers.entries()) one.killPod(9_000 + at * 6_000);
    sim.network.heal();
    sim.run(8_500);
    expect(leader.durable).toMatchObject({ tail: true, uncut: false });
    sim.runUntil("it starts uncut", 4_000, () => leader.durable.uncut);
    settle(sim);
    expect(leaderOf(sim)).toBe(leader);
    for (const { mysqld } of sim.members) expect(tail.filter((tx) => !mysqld.received.holds(tx))).toEqual([]);
  });

  test("started uncut and then outvoted, it is cloned: a cut cannot take back what recovery committed", () => {
    const { sim, leader, followers } = healthyCluster();
    growTail(sim, leader);
    followers[1]?.killPod(12_000); // Nobody is elected without the ex-primary meanwhile.
    leader.killMysqld("scenario");
    sim.runUntil("it starts uncut", 11_000, () => leader.durable.uncut && leader.mysqld.up);
    leader.killPod(20_000);
    sim.network.heal();
    settle(sim);
    expect(toldBy(sim, leader)).toEqual(expect.arrayContaining(["TransactionsDiscarded", "Cloned"]));
    expect(leader.durable.quarantined).toBe("");
  });

  test("its agent restarted while mysqld was open: fenced, and the term is never resumed", () => {
    const { sim, leader } = healthyCluster();
    const { term } = leader.durable;
    leader.killAgent(100);
    sim.runUntil("the agent is back", 1_000, () => leader.agent !== undefined);
    sim.runUntil("it is fenced", 200, () => !leader.mysqld.openForWrites);
    settle(sim);
    expect(leaderOf(sim).durable.term).toBeGreaterThan(term);
    expect(sim.judge.wins.filter((win) => win.term === term)).toHaveLength(1);
  });
});

describe("elections", () => {
  test("a follower with the better set refuses, and wins", () => {
    const { sim, leader, f1, f2 } = healthyCluster();
    sim.network.block(leader.name, f1.name);
    sim.network.block(f1.name, leader.name);
    sim.runUntil("the other is ahead", 400, () => f2.mysqld.received.size > f1.mysqld.received.size + 2);
    leader.killPod(20_000);
    sim.runUntil("someone opens", 6_000, newLeader(sim, leader));
    expect(leaderOf(sim)).toBe(f2);
    expect(sim.judge.wins.some(({ member }) => member === f1.name && sim.openLeader() !== f1)).toBe(false);
  });

  test("mysqld's death hands over at once: nobody waits for an election timeout", () => {
    const { sim, leader } = healthyCluster();
    const at = sim.clock.now;
    leader.killMysqld("scenario");
    sim.runUntil("another opens", sim.tuning.electionMinMs, newLeader(sim, leader));
    expect(sim.clock.now - at).toBeLessThan(sim.tuning.electionMinMs);
  });

  test("SIGTERM hands over; the clients' commits all end well", () => {
    const { sim, leader } = healthyCluster();
    const { unknown } = sim.clients;
    leader.shutdown(500);
    sim.runUntil("another opens", 1_500, newLeader(sim, leader));
    expect(toldBy(sim, leaderOf(sim))).toContain("SwitchedOver");
    expect(sim.clients.unknown - unknown).toBeLessThanOrEqual(3); // At most one for each writer: cut in mid-commit.
    settle(sim);
  });

  test("a leader that hears nobody falls silent: its one-way heartbeats hold off no election", () => {
    const { sim, leader, followers } = healthyCluster();
    for (const { name } of followers) sim.network.block(name, leader.name);
    sim.runUntil(
      "it steps down",
      sim.tuning.leaseMs + 300,
      () => leader.agent?.state.role.role === "follower",
    );
    sim.runUntil("another opens", 4_000, newLeader(sim, leader));
    expect(leader.mysqld.openForWrites).toBe(false);
    sim.network.heal();
    settle(sim);
  });

  test("a follower cut off and back again unseats nobody", () => {
    const { sim, leader, f1 } = healthyCluster();
    const { term } = leader.durable;
    for (const { name } of sim.members)
      if (name !== f1.name) {
        sim.network.block(name, f1.name);
        sim.network.block(f1.name, name);
      }
    sim.run(4_000);
    sim.network.heal();
    settle(sim);
    expect(leaderOf(sim)).toBe(leader);
    expect(leader.durable.term).toBe(term);
  });

  test("the whole cluster is restarted: all that was acknowledged is there", () => {
    const { sim } = healthyCluster();
    const acknowledged = sim.judge.acknowledged.length;
    for (const member of sim.members) member.killPod(300);
    settle(sim); // The judge looks for each of them.
    expect(acknowledged).toBeGreaterThan(20);
  });

  test("five members, two lost: the rest goes on", () => {
    const { sim, leader, f1 } = healthyCluster({ members: 5 });
    leader.killPod(15_000);
    f1.killPod(15_000);
    sim.runUntil("another opens", 5_000, newLeader(sim, leader));
    const { ok } = sim.clients;
    sim.run(1_000);
    expect(sim.clients.ok).toBeGreaterThan(ok);
    settle(sim);
  });
});

describe("power loss", () => {
  test("all lose power: the abstainers elect the one who won, and are cloned from it", () => {
    const { sim, leader, followers } = healthyCluster();
    for (const member of sim.members) {
      member.killPod(500);
      member.losePower(5);
    }
    settle(sim);
    expect(leaderOf(sim)).toBe(leader);
    for (const one of followers) expect(toldBy(sim, one)).toContain("Cloned");
  });

  test("and without that one they elect nobody: only a command may give up what was acknowledged", () => {
    const { sim, leader, followers } = healthyCluster();
    leader.killPod(60_000);
    for (const one of followers) {
      one.killPod(500);
      one.losePower(5);
    }
    sim.run(15_000);
    expect(sim.openLeader()).toBeUndefined();
    expect(sim.judge.wins).toHaveLength(1);
  });
});

describe("a data directory that was emptied under a member's record", () => {
  test("its vote makes no leader of who lacks what it had acknowledged", () => {
    const { sim, leader, f1, f2 } = healthyCluster();
    for (const { name } of [leader, f1]) sim.network.block(name, f2.name);
    sim.run(2_000); // What f2 lacks is acknowledged by f1 alone.
    leader.killPod(20_000);
    f1.killPod(500);
    f1.emptyData();
    sim.network.heal();
    sim.run(15_000);
    expect(sim.openLeader()).toBeUndefined();
    settle(sim);
    expect(toldBy(sim, f1)).toContain("Cloned");
  });

  test("a former leader is cloned, and needs not be heard for that", () => {
    const { sim, leader } = healthyCluster();
    leader.killPod(500);
    leader.emptyData();
    settle(sim);
    expect(leaderOf(sim)).not.toBe(leader);
    expect(toldBy(sim, leader)).toContain("Cloned");
  });
});

describe("promotion and clones", () => {
  test("a drain that fails hands over to another member", () => {
    const { sim, leader, f1 } = healthyCluster();
    f1.failing.add("drain");
    leader.post({ type: "transfer", to: f1.name, reason: "asked for" });
    sim.runUntil("another opens", 6_000, () => {
      const open = sim.openLeader();
      return open !== undefined && open.durable.term > 1;
    });
    expect(leaderOf(sim)).not.toBe(f1);
    expect(sim.judge.wins.map(({ member }) => member)).toContain(f1.name);
    settle(sim);
  });

  test("an interrupted clone is begun again", () => {
    const { sim, f1 } = healthyCluster();
    f1.post({ type: "rebuild" });
    sim.runUntil("its data is gone", 2_000, () => f1.mysqld.volume.broken);
    f1.killPod(200);
    settle(sim);
    expect(toldBy(sim, f1)).toContain("Cloned");
    expect(f1.durable).toMatchObject({ cloning: false, abstain: false });
  });

  test("a mysqld whose end is told before its last answer is started again", () => {
    const { sim, leader, f1, f2 } = healthyCluster();
    for (const { name } of [leader, f2]) sim.network.block(f1.name, name); // No donor: it is to go on as it is.
    f1.post({ type: "rebuild" });
    f1.mysqld.stoppedUntil = sim.clock.now + 900;
    sim.run(600);
    f1.killMysqld("scenario");
    sim.run(600);
    sim.network.heal();
    settle(sim);
  });

  test("a slice written late by a former leader is not written", () => {
    const { sim, leader } = healthyCluster();
    sim.apiDownUntil = sim.clock.now + 6_000;
    leader.killMysqld("scenario");
    sim.runUntil("another opens", 3_000, newLeader(sim, leader));
    const second = leaderOf(sim);
    second.killMysqld("scenario");
    sim.runUntil("a third term opens", 5_000, newLeader(sim, second));
    const { member, term } = sim.judge.newest;
    sim.run(8_000);
    expect(sim.slice).toMatchObject({ member, term });
  });

  test("what someone wrote on a replica is quarantined and serves no reads, until a rebuild", () => {
    const { sim, leader, f1, f2 } = healthyCluster();
    f1.mysqld.foreignWrite();
    for (const { name } of [leader, f2]) sim.network.block(f1.name, name); // Else its set is the better one.
    leader.post({ type: "transfer", to: f2.name, reason: "asked for" });
    sim.runUntil("it opens", 3_000, () => sim.openLeader() === f2);
    sim.network.heal();
    sim.runUntil("the foreign write is found", 2_000, () => f1.durable.quarantined !== "");
    sim.run(3_000);
    expect(f1.mysqld).toMatchObject({ offline: true, receiver: undefined });
    f1.post({ type: "rebuild" });
    settle(sim);
    expect(f1.durable.quarantined).toBe("");
  });

  test("what someone writes on a replica is found while its leader leads on", () => {
    const { sim, leader, f1, f2 } = healthyCluster();
    f1.mysqld.foreignWrite();
    sim.runUntil("it is found", 2_000, () => f1.durable.quarantined !== "");
    expect(f1.mysqld).toMatchObject({ offline: true, receiver: undefined });
    expect(toldBy(sim, f1)).toContain("Diverged");
    leader.post({ type: "transfer", to: f2.name, reason: "asked for" });
    sim.runUntil("another leads, without it", 3_000, () => sim.openLeader() === f2);
    f1.post({ type: "rebuild" });
    settle(sim);
    expect(f1.durable.quarantined).toBe("");
  });

  test("by policy it is rebuilt without being asked, and the next time only after an hour", () => {
    const { sim, f1 } = healthyCluster();
    sim.controller.rebuildDiverged = true;
    sim.run(3_000); // The intent comes.
    f1.mysqld.foreignWrite();
    sim.runUntil("it is found", 2_000, () => f1.durable.quarantined !== "");
    settle(sim);
    expect(f1.durable.quarantined).toBe("");
    expect(toldBy(sim, f1)).toEqual(expect.arrayContaining(["Diverged", "TransactionsDiscarded", "Cloned"]));
    f1.mysqld.foreignWrite();
    sim.runUntil("it is found again", 2_000, () => f1.durable.quarantined !== "");
    sim.run(10_000);
    expect(f1.durable).toMatchObject({ quarantined: expect.stringContaining(":") as string, cloning: false });
  });

  test("an acknowledgement lost with its connection: a nudge brings the commit home", () => {
    const { sim, leader, followers } = healthyCluster();
    for (const { name } of followers) sim.network.block(name, leader.name);
    sim.runUntil("a commit waits", 200, () => leader.mysqld.waiting > 0);
    sim.clients.paused = true;
    sim.run(20);
    for (const { mysqld } of followers) mysqld.receiver?.wire?.breakOff();
    sim.network.heal();
    sim.runUntil("nothing waits", 1_500, () => leader.mysqld.waiting === 0);
    expect(leader.mysqld.volume.binlog.some(({ kind }) => kind === "nudge")).toBe(true);
    sim.clients.paused = false;
    settle(sim);
  });
});

describe("a machine that is short of CPU", () => {
  const SETTLED_MS = 1_500;

  /**
   * The leader's agent does not run for so many of the shortest election timeouts, then for a while it does.
   */
  function stall(sim: Simulation, leader: Member, times: number): void {
    const { electionMinMs } = sim.wantedTuning;
    leader.stalledUntil = sim.clock.now + times * electionMinMs;
    sim.run((times + 1) * electionMinMs);
  }

  test("heartbeats that come late make the others patient: then a longer stall costs no election", () => {
    const { sim, leader } = healthyCluster();
    sim.wantedTuning = sim.tuningFor(2_000);
    sim.run(SETTLED_MS);
    for (const times of [0.6, 0.6, 0.6, 1.5, 1.5, 3]) stall(sim, leader, times);
    expect(leaderOf(sim)).toBe(leader);
    expect(sim.judge.wins).toHaveLength(1);
  });

  test("while a pod starts, the leader is given time at once: nobody could be elected without it", () => {
    const { sim, leader, followers } = healthyCluster();
    sim.wantedTuning = sim.tuningFor(2_000);
    sim.run(SETTLED_MS);
    followers[0]?.killPod(10_000);
    sim.run(SETTLED_MS);
    stall(sim, leader, 3);
    expect(leaderOf(sim)).toBe(leader);
    expect(sim.judge.wins).toHaveLength(1);
    // Lost for good when the other is back: no slower than ever.
    sim.run(10_000);
    leader.killPod(60_000);
    sim.runUntil("another leads", 4_000, newLeader(sim, leader));
  });

  test("I7: two who were patient leave one right after the other, and their leader is cut off from the rest", () => {
    for (let seed = 1; seed <= 10; seed++) leaversWerePatient({ seed });
  });

  test("one that was never late has no such time", () => {
    const { sim, leader } = healthyCluster();
    sim.wantedTuning = sim.tuningFor(2_000);
    sim.run(SETTLED_MS);
    stall(sim, leader, 1.5);
    sim.runUntil("another leads", 2_000, newLeader(sim, leader));
  });
});
