/** Scenarios about membership, the witness and recovery; see scenarios.ts. */
import type { RaftMessage } from "../../agent/raft/core";
import { simulateHealthyCluster, hasLeaderOtherThan } from "./healthyCluster";
import { healAndSettleSimulation, type SimulationScenario } from "./scenarios";
import type { SimulatedMember } from "./member";
import type { ClusterSimulation } from "./simulation";

const getConfigVersion = (sim: ClusterSimulation): number => sim.newestConfig()?.version ?? 0;
const listVoters = (sim: ClusterSimulation): readonly string[] => sim.newestConfig()?.voters ?? [];

function partition(
  sim: ClusterSimulation,
  one: SimulatedMember,
  ...others: readonly SimulatedMember[]
): void {
  for (const { name } of others) {
    sim.network.block(one.name, name);
    sim.network.block(name, one.name);
  }
}

/** Two learners are promoted, and the existing voters receive the first change late. */
export const promoteTwoLearnersScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateHealthyCluster({ ...options, shape: { voters: 3, learners: 2 } });
  const slow = sim.members.filter(({ memberId }) => listVoters(sim).includes(memberId));
  sim.chooseMessageDelay = (message: RaftMessage, _from, to) =>
    message.type === "heartbeat" && message.config.version > 1 && slow.includes(to) ? 300 : undefined;
  for (const name of ["m-3", "m-4"]) sim.controller.addMember("voter", name);
  sim.tryRunUntil(4_000, () => leader.durable.config?.voters.length === 5);
  healAndSettleSimulation(sim);
};

/** With two instances and a witness, the lost instance returns, starts replicating and then stalls. */
export const rejoiningVoterStallsScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateHealthyCluster({
    ...options,
    shape: { voters: 2, witness: true },
  });
  const other = followers.find(({ isWitness }) => !isWitness);
  if (other === undefined) throw new Error("no other data voter");
  other.killPod(4_500);
  sim.runUntil("one instance and the witness remain", 8_000, () => listVoters(sim).length === 2);
  sim.onActionStarted = (member, verb) => {
    if (verb !== "mark" || member !== leader || other.mysqld.stoppedUntil > 0) return;
    other.mysqld.stoppedUntil = sim.clock.now + 1_200;
    for (let n = 0; n < 3; n++) sim.clients.write(leader, () => undefined);
  };
  sim.tryRunUntil(6_000, () => listVoters(sim).length === 3);
  sim.run(300);
  healAndSettleSimulation(sim);
};

/**
 * One of four voters learns late that it was removed. Until then, it is the only replica that acknowledges.
 */
export const onlyRemovedVoterAcksScenario: SimulationScenario = (options) => {
  const { sim, followers, f1: leaving } = simulateHealthyCluster({ ...options, members: 4 });
  for (const one of followers) if (one !== leaving) one.mysqld.stoppedUntil = sim.clock.now + 1_500;
  sim.chooseMessageDelay = (message, _from, to) =>
    to === leaving && message.type === "heartbeat" && message.config.version > 1 ? 600 : undefined;
  sim.controller.removeMember(leaving.name);
  sim.run(2_000);
  healAndSettleSimulation(sim);
};

/**
 * With two instances and a witness, the leader removes the other instance and is then partitioned itself. The
 * other instance knows only the old configuration, and requests the witness's vote.
 */
export const witnessHasNewerConfigScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateHealthyCluster({
    ...options,
    shape: { voters: 2, witness: true },
  });
  const other = followers.find(({ isWitness }) => !isWitness);
  const witness = followers.find(({ isWitness }) => isWitness);
  if (other === undefined || witness === undefined)
    throw new Error("the scenario requires two instances and a witness");
  partition(sim, other, leader, witness);
  sim.runUntil("one instance and the witness remain", 8_000, () => listVoters(sim).length === 2);
  const { okWrites } = sim.clients;
  sim.runUntil("the leader commits without a replica", 2_000, () => sim.clients.okWrites > okWrites + 3);
  sim.network.heal();
  partition(sim, leader, other, witness);
  sim.run(9_000);
  healAndSettleSimulation(sim);
};

/**
 * Two of five voters have longer election timeouts and are removed in quick succession. The leader is then
 * partitioned from the remaining voters.
 */
export const removeLongTimeoutVotersScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateHealthyCluster({ ...options, members: 5 });
  const leaving = followers.slice(-2);
  sim.desiredTuning = sim.tuningFor(4_000);
  for (const one of leaving) one.postIntent();
  sim.run(400);
  sim.desiredTuning = sim.tuning;
  for (const { name } of leaving) sim.controller.removeMember(name);
  leader.postIntent();
  sim.runUntil("three voters remain", 8_000, () => listVoters(sim).length === 3);
  partition(sim, leader, ...followers);
  sim.run(4_000);
  healAndSettleSimulation(sim);
};

/**
 * Two of three members are lost, and an administrator recovers the cluster from the third. The lost members
 * then return, unaware of the recovery.
 */
export const lostMajorityReturnsScenario: SimulationScenario = (options) => {
  const { sim, leader, followers, f1: survivor } = simulateHealthyCluster(options);
  const lost = [leader, ...followers.filter((one) => one !== survivor)];
  for (const one of lost) one.killPod(6_000);
  sim.dataLossCount++;
  const to = sim.random.uuid();
  sim.run(3_000);
  survivor.post({ type: "recover", clusterId: to });
  sim.runUntil("the survivor becomes writable", 3_000, () => survivor.mysqld.openForWrites);
  const { okWrites } = sim.clients;
  sim.runUntil("the survivor acknowledges commits", 2_000, () => sim.clients.okWrites > okWrites + 3);
  for (const one of lost) partition(sim, survivor, one);
  sim.run(9_000);
  healAndSettleSimulation(sim);
};

/** One of four voters is removed while its agent is down, so its mysqld keeps acknowledging. */
export const removeVoterWithDeadAgentScenario: SimulationScenario = (options) => {
  const { sim, f1: leaving } = simulateHealthyCluster({ ...options, members: 4 });
  leaving.killAgent(5_000);
  sim.controller.removeMember(leaving.name);
  sim.run(4_500);
  healAndSettleSimulation(sim);
};

/** A removed voter's agent stays down, so its receiver still points at the leader when that is re-elected. */
export const reelectionWithStaleReceiverScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: leaving, f2: next } = simulateHealthyCluster({ ...options, members: 4 });
  leaving.killAgent(12_000);
  leaving.keepsPod = true;
  sim.controller.removeMember(leaving.name);
  sim.runUntil(
    "the voter is removed",
    5_000,
    () => listVoters(sim).length === 3 && getConfigVersion(sim) >= 3,
  );
  sim.run(300);
  leader.post({ type: "transfer", to: next.name, reason: "requested" });
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  sim.run(600);
  next.post({ type: "transfer", to: leader.name, reason: "requested" });
  sim.runUntil("the original leader is re-elected", 5_000, () => sim.writableLeader() === leader);
  sim.run(1_500);
  leaving.keepsPod = false;
  healAndSettleSimulation(sim);
};
