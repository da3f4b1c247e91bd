/**
 * Scenarios that lead to situations which random schedules hardly reach. Each holds for the real core on
 * every seed, and brings down the mutant it was written for (mutants.ts) on one of the first few. The seed
 * moves the delays; the faults are chosen by hand, and a random schedule may draw them, too.
 */
import type { Message } from "../../agent/raft";
import { healthyCluster, newLeader } from "./healthyCluster";
import { healAll } from "./faults";
import type { Member } from "./member";
import { settle } from "./schedule";
import type { Simulation, SimulationOptions } from "./simulation";

export type Scenario = (options: Partial<SimulationOptions>) => void;

const LOST = Infinity;

/** Waits until all have the same and no message is under way. */
function pauseWrites(sim: Simulation): void {
  sim.clients.paused = true;
  sim.run(400);
}

/** Ends all faults, and waits until the cluster has settled. */
export function healAndSettle(sim: Simulation): void {
  sim.carry = sim.began = undefined;
  sim.clients.paused = false;
  healAll(sim);
  settle(sim);
}

const isGrant = (message: Message): boolean => message.type === "voteReply" && message.granted;

/**
 * The leader's whole machine stands still until others elect, and wakes just as a voter's receiver is being
 * stopped: a client's commit reaches that voter, and is acknowledged by it, before the leader has closed
 * anything. The set must be read after that.
 */
export const commitWhileTheVoterStops: Scenario = (options) => {
  const { sim, leader } = healthyCluster(options);
  pauseWrites(sim);
  sim.network.delayMs = 0.4;
  sim.clocksJumped = true; // Who stood still does not know for how long: for reads no lease helps against that.
  leader.frozenUntil = leader.stalledUntil = leader.mysqld.stoppedUntil = sim.clock.now + 10_000;
  sim.began = (member, verb) => {
    if (verb !== "stopReceiver" || member === leader || member.agent?.state.role.role === "candidate") return;
    leader.stalledUntil = sim.clock.now + 5;
    leader.frozenUntil = leader.mysqld.stoppedUntil = 0;
    sim.clock.after(0.01, () => sim.clients.write(leader, () => undefined));
  };
  sim.run(4_000);
  healAndSettle(sim);
};

/**
 * The replicas have received what clients were told is safe, and applied none of it, when the leader is lost.
 */
export const backlogAtTheLeadersEnd: Scenario = (options) => {
  const { sim, leader, followers } = healthyCluster(options);
  pauseWrites(sim);
  for (const { mysqld } of followers) mysqld.applier = false;
  const { ok } = sim.clients;
  for (let n = 0; n < 40; n++) sim.clients.write(leader, () => undefined);
  sim.runUntil("all are acknowledged", 1_000, () => sim.clients.ok >= ok + 40);
  leader.killPod(2_000);
  sim.runUntil("another opens", 5_000, newLeader(sim, leader));
  healAndSettle(sim);
};

/**
 * The only replica that acknowledged has applied nothing when its mysqld dies. It turns to its leader again,
 * hears nothing from it, and then the leader is lost: what lies in those relay logs is all there is.
 */
export const turnsWithABacklog: Scenario = (options) => {
  const { sim, leader, f1, f2 } = healthyCluster(options);
  pauseWrites(sim);
  sim.network.block(leader.name, f2.name);
  f1.mysqld.applier = false;
  const { ok } = sim.clients;
  for (let n = 0; n < 10; n++) sim.clients.write(leader, () => undefined);
  sim.runUntil("one acknowledges", 1_000, () => sim.clients.ok >= ok + 10);
  sim.began = (member, verb) => {
    if (member !== f1 || verb !== "follow") return;
    sim.began = undefined;
    sim.network.block(leader.name, f1.name);
    sim.clock.after(20, () => leader.killPod(4_000));
  };
  f1.killMysqld("scenario");
  sim.runUntil("another opens", 5_000, newLeader(sim, leader));
  healAndSettle(sim);
};

/**
 * A hand-over to a member whose connection hiccups: the last commit was acknowledged by the other alone, and
 * arrives here a moment after the gate was closed. Who was asked for leads, by one election. It says that it
 * is too far behind for others to turn to it.
 */
export const handOverToOneThatLacksTheLast: Scenario = (options) => {
  const { sim, leader, f1: target } = healthyCluster(options);
  const { term } = leader.durable;
  pauseWrites(sim);
  sim.network.block(leader.name, target.name);
  const { ok } = sim.clients;
  sim.clients.write(leader, () => undefined);
  sim.runUntil("the other acknowledges", 200, () => sim.clients.ok > ok);
  sim.network.heal();
  const health =
    leader.agent?.state.role.role === "leader" &&
    leader.agent.state.role.peers[target.durable.memberId]?.health;
  if (health) Object.assign(health, { lagMs: 1_000 });
  leader.post({ type: "transfer", to: target.name, reason: "asked for" });
  sim.runUntil("another opens", 5_000, newLeader(sim, leader));
  const { member, term: won } = sim.judge.newest;
  if (member !== target.name || won !== term + 1)
    throw new Error(`transfer: to ${target.name} in term ${term + 1}; it is ${member} in term ${won}`);
  healAndSettle(sim);
};

/**
 * One of five received what nobody else acknowledged, and is away. The ex-primary's tail is cut; it leads
 * again, and numbers its transactions anew. Then the one that was away comes back with the old ones.
 */
export const cutAndLeadAgain: Scenario = (options) => {
  const { sim, leader, followers, f1: holder } = healthyCluster({ ...options, members: 5 });
  for (const { name } of followers) if (name !== holder.name) sim.network.block(leader.name, name);
  sim.runUntil("a tail that one other has", 400, () => leader.mysqld.waiting >= 2);
  sim.run(20);
  leader.killMysqld("scenario");
  holder.killPod(9_000);
  sim.run(50); // What was on the wire is lost.
  sim.network.heal();
  sim.runUntil("another opens", 5_000, newLeader(sim, leader));
  sim.runUntil("the ex-primary follows", 5_000, () => leader.mysqld.receiver?.connected === true);
  sim.run(600);
  sim.openLeader()?.post({ type: "transfer", to: leader.name, reason: "asked for" });
  sim.run(600);
  healAndSettle(sim);
};

/**
 * Two of five stand in one term. The voter grants one and its agent is restarted; then the other's request
 * arrives, late: the vote of that term is given.
 */
export const lateRequestAfterRestart: Scenario = (options) => {
  const { sim, leader } = healthyCluster({ ...options, members: 5 });
  pauseWrites(sim);
  let first: Member | undefined;
  let voter: Member | undefined;
  let late: Message | undefined;
  let granted = false;
  sim.carry = (message, from, to) => {
    if (message.type === "vote" && first === undefined) first = from;
    if (from === first) {
      // Of the first candidate nothing is heard but one request, and that late.
      if (message.type === "vote" && voter === undefined) [voter, late] = [to, message];
      return LOST;
    }
    if (from === voter && isGrant(message) && !granted) {
      granted = true;
      sim.clock.after(0, () => from.killAgent(20));
    }
    return to === voter && granted ? LOST : undefined;
  };
  leader.killPod(8_000);
  if (sim.reaches(2_500, () => granted) && voter !== undefined && late !== undefined) {
    sim.run(20 + sim.tuning.electionMinMs * 1.01);
    voter.receive(late);
    sim.run(100);
  }
  healAndSettle(sim);
};

/**
 * An agent was restarted beside a mysqld that answers it just as the others elect: its receiver is still
 * there, and its vote is the missing one. The old leader's machine stands still but for its mysqld, and
 * another follower has heard of no election: with the voter's acknowledgement a client would get an OK that
 * the new leader knows nothing of.
 */
export const restartedBesideItsMysqld: Scenario = (options) => {
  const { sim, leader, followers, f1: voter } = healthyCluster({ ...options, members: 5 });
  const unaware = followers[3];
  pauseWrites(sim);
  sim.clocksJumped = true;
  voter.mysqld.stoppedUntil = sim.clock.now + 10_000;
  voter.killAgent(1);
  sim.run(300);
  leader.frozenUntil = leader.stalledUntil = sim.clock.now + 10_000;
  let granted = false;
  sim.carry = (message, from, to) => {
    if (message.type === "vote" && to === voter) voter.mysqld.stoppedUntil = sim.clock.now + 30;
    granted ||= from === voter && isGrant(message);
    return to === unaware && message.type !== "preVote" ? LOST : undefined;
  };
  if (sim.reaches(6_000, () => granted)) sim.clients.write(leader, () => undefined);
  sim.run(50);
  healAndSettle(sim);
};

/**
 * The first leader has a long tail nobody acknowledged, the second term's survivor a few acknowledged
 * commits: fewer transactions, of a later term, are worth more.
 */
export const longTailOfAnOldTerm: Scenario = (options) => {
  const { sim, leader, followers } = healthyCluster(options);
  for (const { name } of followers) {
    sim.network.block(leader.name, name);
    sim.network.block(name, leader.name);
  }
  for (let n = 0; n < 60; n++) sim.clients.write(leader, () => undefined);
  leader.killMysqld("scenario");
  sim.runUntil("another opens", 5_000, newLeader(sim, leader));
  const second = sim.openLeader();
  const { ok } = sim.clients;
  sim.runUntil("it acknowledges", 1_000, () => sim.clients.ok >= ok + 3);
  pauseWrites(sim);
  const third = followers.find((one) => one !== second);
  // The first leader may ask, the other's own candidacy is lost: only its vote is looked at.
  sim.carry = ({ type }, from) =>
    from === third && (type === "vote" || type === "preVote") ? LOST : undefined;
  second?.killPod(12_000);
  sim.network.heal();
  sim.run(9_000);
  healAndSettle(sim);
};

/**
 * A follower hears no heartbeats, the other does. Should it be elected, the leader does not learn of it at
 * once.
 */
export const standsAgainstALivingLeader: Scenario = (options) => {
  const { sim, leader, f1: candidate, f2: voter } = healthyCluster(options);
  pauseWrites(sim);
  sim.carry = (message, from, to) => {
    if (from === voter && isGrant(message))
      for (const { name } of [candidate, voter]) sim.network.block(name, leader.name);
    return from === leader && to === candidate ? LOST : undefined;
  };
  sim.reaches(3_000, () => sim.judge.newest.member === candidate.name);
  sim.clients.paused = false;
  sim.run(200);
  healAndSettle(sim);
};

/**
 * The only other holder of an acknowledged commit is being rebuilt and dies amid it; the one that lacks it
 * stands.
 */
export const halfAClone: Scenario = (options) => {
  const { sim, leader, f1: holder, f2: behind } = healthyCluster(options);
  sim.network.block(leader.name, behind.name);
  const { ok } = sim.clients;
  sim.runUntil("commits it lacks", 1_000, () => sim.clients.ok >= ok + 3);
  holder.post({ type: "rebuild" });
  sim.runUntil("its data is gone", 2_000, () => holder.mysqld.volume.broken);
  holder.killPod(100);
  leader.killPod(6_000);
  sim.run(100); // What was on the wire is lost.
  sim.network.heal();
  sim.run(5_000);
  healAndSettle(sim);
};

/** The spec allows longer silences. The leader hears of it first, and is cut off before its followers do. */
export const isPatientBeforeTheOthers: Scenario = (options) => {
  const { sim, leader } = healthyCluster(options);
  sim.wantedTuning = sim.tuningFor(4_000);
  leader.postIntent();
  sim.run(150);
  for (const { name } of sim.members)
    if (name !== leader.name) {
      sim.network.block(leader.name, name);
      sim.network.block(name, leader.name);
    }
  sim.run(3_000);
  healAndSettle(sim);
};
