/**
 * Scenarios for situations that random schedules rarely reach. Each passes with the real core for every seed,
 * and detects its mutant (mutants.ts) within the first few seeds. The seed varies only the delays. The faults
 * are fixed, but a random schedule could also draw them.
 */
import type { RaftMessage } from "../../agent/raft/core";
import { simulateHealthyCluster, hasLeaderOtherThan } from "./healthyCluster";
import { healSimulatedFaults } from "./faults";
import type { SimulatedMember } from "./member";
import { settleSimulation } from "./schedule";
import type { ClusterSimulation, ClusterSimulationOptions } from "./simulation";

export type SimulationScenario = (options: Partial<ClusterSimulationOptions>) => void;

const LOST = Infinity;

/** Stops the clients and waits for replication to catch up. */
function pauseWrites(sim: ClusterSimulation): void {
  sim.clients.isPaused = true;
  sim.run(400);
}

/** Clears all faults and waits until the cluster has settled. */
export function healAndSettleSimulation(sim: ClusterSimulation): void {
  sim.chooseMessageDelay = sim.onActionStarted = undefined;
  sim.clients.isPaused = false;
  healSimulatedFaults(sim);
  settleSimulation(sim);
}

const isGrant = (message: RaftMessage): boolean => message.type === "voteReply" && message.granted;

/**
 * The leader's machine freezes until the others hold an election, and resumes just as a voter is stopping its
 * receiver. That voter acknowledges a client's commit before the leader is fenced, so it must read its GTID
 * set only after the receiver has stopped.
 */
export const commitDuringVoteScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateHealthyCluster(options);
  pauseWrites(sim);
  sim.network.maxDelayMs = 0.4;
  sim.clocksJumped = true; // A frozen machine cannot measure the pause, so no lease can prevent stale reads.
  leader.frozenUntil = leader.stalledUntil = leader.mysqld.stoppedUntil = sim.clock.now + 10_000;
  sim.onActionStarted = (member, verb) => {
    if (verb !== "stopReceiver" || member === leader || member.agent?.state.role.role === "candidate") return;
    leader.stalledUntil = sim.clock.now + 5;
    leader.frozenUntil = leader.mysqld.stoppedUntil = 0;
    sim.clock.runAfter(0.01, () => sim.clients.write(leader, () => undefined));
  };
  sim.run(4_000);
  healAndSettleSimulation(sim);
};

/** The leader is lost when the replicas have received its acknowledged commits but applied none of them. */
export const failoverWithBacklogScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateHealthyCluster(options);
  pauseWrites(sim);
  for (const { mysqld } of followers) mysqld.isApplierRunning = false;
  const { okWrites } = sim.clients;
  for (let n = 0; n < 40; n++) sim.clients.write(leader, () => undefined);
  sim.runUntil("all commits are acknowledged", 1_000, () => sim.clients.okWrites >= okWrites + 40);
  leader.killPod(2_000);
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  healAndSettleSimulation(sim);
};

/**
 * The only replica that acknowledged some commits crashes before applying them. It repoints to the leader but
 * receives nothing, and then the leader is lost. Its relay logs hold the only copy of those commits.
 */
export const repointWithBacklogScenario: SimulationScenario = (options) => {
  const { sim, leader, f1, f2 } = simulateHealthyCluster(options);
  pauseWrites(sim);
  sim.network.block(leader.name, f2.name);
  f1.mysqld.isApplierRunning = false;
  const { okWrites } = sim.clients;
  for (let n = 0; n < 10; n++) sim.clients.write(leader, () => undefined);
  sim.runUntil("one replica acknowledges the commits", 1_000, () => sim.clients.okWrites >= okWrites + 10);
  sim.onActionStarted = (member, verb) => {
    if (member !== f1 || verb !== "follow") return;
    sim.onActionStarted = undefined;
    sim.network.block(leader.name, f1.name);
    sim.clock.runAfter(20, () => leader.killPod(4_000));
  };
  f1.killMysqld("scenario");
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  healAndSettleSimulation(sim);
};

/**
 * A brief network fault delays the last commit to the switchover target until just after writes are blocked.
 * The target must still become the leader in one election. It reports too much lag for the other replica to
 * repoint to it in advance.
 */
export const switchoverAwaitsLastCommitScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: target } = simulateHealthyCluster(options);
  const { term } = leader.durable;
  pauseWrites(sim);
  sim.network.block(leader.name, target.name);
  const { okWrites } = sim.clients;
  sim.clients.write(leader, () => undefined);
  sim.runUntil("the other replica acknowledges the commit", 200, () => sim.clients.okWrites > okWrites);
  sim.network.heal();
  const health =
    leader.agent?.state.role.role === "leader" &&
    leader.agent.state.role.peers[target.durable.memberId]?.health;
  if (health) Object.assign(health, { lagMs: 1_000 });
  leader.post({ type: "transfer", to: target.name, reason: "requested" });
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  const { member, term: won } = sim.checker.newestWritableTerm;
  if (member !== target.name || won !== term + 1)
    throw new Error(
      `transfer: expected ${target.name} to win term ${term + 1}, but ${member} won term ${won}`,
    );
  healAndSettleSimulation(sim);
};

/**
 * One of five members receives unacknowledged transactions and goes down. The former primary discards them,
 * is re-elected and writes new transactions. The member then returns with the discarded ones.
 */
export const reelectionAfterRewindScenario: SimulationScenario = (options) => {
  const { sim, leader, followers, f1: holder } = simulateHealthyCluster({ ...options, members: 5 });
  for (const { name } of followers) if (name !== holder.name) sim.network.block(leader.name, name);
  sim.runUntil("unacknowledged commits reach only one replica", 400, () => leader.mysqld.waitingCommits >= 2);
  sim.run(20);
  leader.killMysqld("scenario");
  holder.killPod(9_000);
  sim.run(50); // Data in transit is lost.
  sim.network.heal();
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  sim.runUntil("the ex-primary follows", 5_000, () => leader.mysqld.receiver?.connected === true);
  sim.run(600);
  sim.writableLeader()?.post({ type: "transfer", to: leader.name, reason: "requested" });
  sim.run(600);
  healAndSettleSimulation(sim);
};

/**
 * Two of five members are candidates in the same term. A voter grants one vote and its agent restarts. The
 * other candidate's request then arrives, and must be rejected.
 */
export const lateVoteRequestAfterRestartScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateHealthyCluster({ ...options, members: 5 });
  pauseWrites(sim);
  let first: SimulatedMember | undefined;
  let voter: SimulatedMember | undefined;
  let late: RaftMessage | undefined;
  let granted = false;
  sim.chooseMessageDelay = (message, from, to) => {
    if (message.type === "vote" && first === undefined) first = from;
    if (from === first) {
      // Drop all of the first candidate's messages, except one request that is delivered later.
      if (message.type === "vote" && voter === undefined) [voter, late] = [to, message];
      return LOST;
    }
    if (from === voter && isGrant(message) && !granted) {
      granted = true;
      sim.clock.runAfter(0, () => from.killAgent(20));
    }
    return to === voter && granted ? LOST : undefined;
  };
  leader.killPod(8_000);
  if (sim.tryRunUntil(2_500, () => granted) && voter !== undefined && late !== undefined) {
    sim.run(20 + sim.tuning.electionMinMs * 1.01);
    voter.receive(late);
    sim.run(100);
  }
  healAndSettleSimulation(sim);
};

/**
 * A restarted agent reaches its mysqld only during an election in which its vote is decisive, and the
 * receiver is still running. The old leader is frozen except for its mysqld, and another follower is unaware
 * of the election. If the voter still acknowledged, a client would get OK for a commit that the new leader
 * does not have.
 */
export const agentRestartDuringElectionScenario: SimulationScenario = (options) => {
  const { sim, leader, followers, f1: voter } = simulateHealthyCluster({ ...options, members: 5 });
  const unaware = followers[3];
  pauseWrites(sim);
  sim.clocksJumped = true;
  voter.mysqld.stoppedUntil = sim.clock.now + 10_000;
  voter.killAgent(1);
  sim.run(300);
  leader.frozenUntil = leader.stalledUntil = sim.clock.now + 10_000;
  let granted = false;
  sim.chooseMessageDelay = (message, from, to) => {
    if (message.type === "vote" && to === voter) voter.mysqld.stoppedUntil = sim.clock.now + 30;
    granted ||= from === voter && isGrant(message);
    return to === unaware && message.type !== "preVote" ? LOST : undefined;
  };
  if (sim.tryRunUntil(6_000, () => granted)) sim.clients.write(leader, () => undefined);
  sim.run(50);
  healAndSettleSimulation(sim);
};

/**
 * The first leader has many unacknowledged transactions, and the second term's survivor has a few
 * acknowledged ones. The later term must win despite having fewer transactions.
 */
export const longerLogFromOldTermScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateHealthyCluster(options);
  for (const { name } of followers) {
    sim.network.block(leader.name, name);
    sim.network.block(name, leader.name);
  }
  for (let n = 0; n < 60; n++) sim.clients.write(leader, () => undefined);
  leader.killMysqld("scenario");
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  const second = sim.writableLeader();
  const { okWrites } = sim.clients;
  sim.runUntil("the second leader acknowledges commits", 1_000, () => sim.clients.okWrites >= okWrites + 3);
  pauseWrites(sim);
  const third = followers.find((one) => one !== second);
  // Drop the third member's own vote requests, so that only its vote for the first leader is tested.
  sim.chooseMessageDelay = ({ type }, from) =>
    from === third && (type === "vote" || type === "preVote") ? LOST : undefined;
  second?.killPod(12_000);
  sim.network.heal();
  sim.run(9_000);
  healAndSettleSimulation(sim);
};

/**
 * Only one of the two followers receives heartbeats. If the other is elected, the leader does not learn of it
 * immediately.
 */
export const electionWithLiveLeaderScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: candidate, f2: voter } = simulateHealthyCluster(options);
  pauseWrites(sim);
  sim.chooseMessageDelay = (message, from, to) => {
    if (from === voter && isGrant(message))
      for (const { name } of [candidate, voter]) sim.network.block(name, leader.name);
    return from === leader && to === candidate ? LOST : undefined;
  };
  sim.tryRunUntil(3_000, () => sim.checker.newestWritableTerm.member === candidate.name);
  sim.clients.isPaused = false;
  sim.run(200);
  healAndSettleSimulation(sim);
};

/**
 * The only replica with an acknowledged commit dies during a rebuild, and the replica without it becomes a
 * candidate.
 */
export const interruptedCloneScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: holder, f2: behind } = simulateHealthyCluster(options);
  sim.network.block(leader.name, behind.name);
  const { okWrites } = sim.clients;
  sim.runUntil("one replica falls behind", 1_000, () => sim.clients.okWrites >= okWrites + 3);
  holder.post({ type: "rebuild" });
  sim.runUntil("the clone has deleted the old data", 2_000, () => holder.mysqld.volume.hasUnfinishedClone);
  holder.killPod(100);
  leader.killPod(6_000);
  sim.run(100); // Data in transit is lost.
  sim.network.heal();
  sim.run(5_000);
  healAndSettleSimulation(sim);
};

/**
 * The election timeout is increased. The leader receives the change and is partitioned before its followers
 * receive it.
 */
export const leaderTimeoutRaisedFirstScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateHealthyCluster(options);
  sim.desiredTuning = sim.tuningFor(4_000);
  leader.postIntent();
  sim.run(150);
  for (const { name } of sim.members)
    if (name !== leader.name) {
      sim.network.block(leader.name, name);
      sim.network.block(name, leader.name);
    }
  sim.run(3_000);
  healAndSettleSimulation(sim);
};
