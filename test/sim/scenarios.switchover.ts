/** Scenarios (see scenarios.ts) for a switchover in which replicas repoint to the target in advance. */
import type { HeartbeatMessage, RaftMessage } from "../../agent/raft/core";
import { simulateHealthyCluster, hasLeaderOtherThan } from "./healthyCluster";
import type { SimulatedMember } from "./member";
import { SimulatedReceiverThread } from "./replication";
import { healAndSettleSimulation, type SimulationScenario } from "./scenarios";
import type { ClusterSimulation } from "./simulation";

const LOST = Infinity;

const getSourceName = ({ mysqld: { receiver } }: SimulatedMember): string | undefined =>
  receiver instanceof SimulatedReceiverThread ? receiver.target.name : undefined;

const requestSwitchover = (leader: SimulatedMember, to: SimulatedMember): void =>
  leader.post({ type: "transfer", to: to.name, reason: "requested" });

/** Delivers the agents' messages in order, even where the network is blocked for replication. */
function deliverMessagesDirectly(
  sim: ClusterSimulation,
  passes: (message: RaftMessage, from: SimulatedMember, to: SimulatedMember) => boolean = () => true,
): void {
  sim.chooseMessageDelay = (message, from, to) => {
    if (passes(message, from, to)) sim.clock.runAfter(1, () => to.receive(message));
    return LOST;
  };
}

/**
 * Blocks replication to the target, but not its agent, so that only the other replica acknowledges commits.
 */
function makeTargetLag(sim: ClusterSimulation, leader: SimulatedMember, successor: SimulatedMember): void {
  deliverMessagesDirectly(sim);
  sim.network.block(leader.name, successor.name);
  const { okWrites } = sim.clients;
  sim.runUntil("the switchover target falls behind", 1_000, () => sim.clients.okWrites >= okWrites + 3);
}

/** A switchover takes one election, during which the repointed replica stays connected. */
export const uninterruptedSwitchoverScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: successor, f2: other } = simulateHealthyCluster(options);
  const { term } = leader.durable;
  deliverMessagesDirectly(sim);
  sim.run(300);
  requestSwitchover(leader, successor);
  sim.runUntil(
    "the other replica repoints to the target",
    500,
    () => getSourceName(other) === successor.name,
  );
  const { receiver } = other.mysqld;
  sim.runUntil("a new leader accepts writes", 1_000, hasLeaderOtherThan(sim, leader));
  sim.run(300);
  if (successor.durable.lastWonTerm !== term + 1 || other.mysqld.receiver !== receiver)
    throw new Error(`transfer: ${sim.describe()}`);
  healAndSettleSimulation(sim);
};

/** No replica may repoint to a target that is missing commits, and that target cannot win. */
export const laggingSwitchoverTargetScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: successor, f2: other } = simulateHealthyCluster(options);
  makeTargetLag(sim, leader, successor);
  requestSwitchover(leader, successor);
  if (sim.tryRunUntil(600, () => getSourceName(other) === successor.name))
    throw new Error(
      "I9: a replica repointed to a switchover target that is missing some of its transactions",
    );
  sim.runUntil("a new leader accepts writes", 5_000, hasLeaderOtherThan(sim, leader));
  healAndSettleSimulation(sim);
};

/** The target dies after the other replica has repointed to it, when every commit depends on it. */
export const switchoverTargetCrashScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: successor, f2: other } = simulateHealthyCluster(options);
  sim.onActionStarted = (_member, verb) => {
    if (verb !== "quiesce") return;
    successor.killPod(9_000);
    sim.clients.write(leader, () => undefined);
  };
  requestSwitchover(leader, successor);
  if (!sim.tryRunUntil(2_500, () => sim.writableLeader() === other))
    throw new Error(`transfer: writers are still blocked; ${sim.describe()}`);
  healAndSettleSimulation(sim);
};

/** Makes the repointed replica acknowledge commits of a term that its agent does not know about. */
function acknowledgeInUnknownTerm(options: Parameters<SimulationScenario>[0]) {
  const { sim, leader, f1: successor, f2: other } = simulateHealthyCluster(options);
  let earlier: HeartbeatMessage | undefined;
  deliverMessagesDirectly(sim, (message, from, to) => {
    if (message.type === "heartbeat" && to === other && from === leader && !message.turn) earlier = message;
    return from !== successor || to !== other;
  });
  sim.run(300);
  // The former leader's mysqld receives nothing from the next term, but its agent responds.
  sim.onActionStarted = (_member, verb) => verb === "drain" && sim.network.block(successor.name, leader.name);
  requestSwitchover(leader, successor);
  sim.runUntil("a new leader accepts writes", 2_000, hasLeaderOtherThan(sim, leader));
  const { okWrites } = sim.clients;
  sim.runUntil("the new leader acknowledges commits", 400, () => sim.clients.okWrites >= okWrites + 3);
  return { sim, leader, successor, other, earlier };
}

/**
 * The repointed replica loses commits that it acknowledged while the new leader is down. It must not vote for
 * the former leader.
 */
export const powerLossAfterRepointScenario: SimulationScenario = (options) => {
  const { sim, successor, other } = acknowledgeInUnknownTerm(options);
  successor.killPod(9_000);
  other.killPod(100);
  other.losePower(50);
  sim.run(7_000);
  healAndSettleSimulation(sim);
};

/** A heartbeat from before the switchover arrives late. The new leader's writes must not count as errant. */
export const staleHeartbeatAfterRepointScenario: SimulationScenario = (options) => {
  const { sim, other, earlier } = acknowledgeInUnknownTerm(options);
  const { uuid } = other.mysqld.volume;
  // A restarted agent would not know that the heartbeat is outdated.
  if (earlier) other.receive({ ...earlier, round: Number.MAX_SAFE_INTEGER });
  sim.run(100);
  healAndSettleSimulation(sim);
  if (other.mysqld.volume.uuid !== uuid) throw new Error("transfer: a replica with valid data was cloned");
};
