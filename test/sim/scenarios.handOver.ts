/** Scenarios (see scenarios.ts) for a switchover in which replicas repoint to the target in advance. */
import type { Heartbeat, Message } from "../../agent/raft";
import { healthyCluster, newLeader } from "./healthyCluster";
import type { Member } from "./member";
import { Receiver } from "./replication";
import { healAndSettle, type Scenario } from "./scenarios";
import type { Simulation } from "./simulation";

const LOST = Infinity;

const sourceOf = ({ mysqld: { receiver } }: Member): string | undefined =>
  receiver instanceof Receiver ? receiver.target.name : undefined;

const ask = (leader: Member, to: Member): void =>
  leader.post({ type: "transfer", to: to.name, reason: "requested" });

/** Delivers the agents' messages in order, even where the network is blocked for replication. */
function carryApart(
  sim: Simulation,
  passes: (message: Message, from: Member, to: Member) => boolean = () => true,
): void {
  sim.carry = (message, from, to) => {
    if (passes(message, from, to)) sim.clock.after(1, () => to.receive(message));
    return LOST;
  };
}

/**
 * Blocks replication to the target, but not its agent, so that only the other replica acknowledges commits.
 */
function leaveBehind(sim: Simulation, leader: Member, successor: Member): void {
  carryApart(sim);
  sim.network.block(leader.name, successor.name);
  const { ok } = sim.clients;
  sim.runUntil("the switchover target falls behind", 1_000, () => sim.clients.ok >= ok + 3);
}

/** A switchover takes one election, during which the repointed replica stays connected. */
export const turnsAndStays: Scenario = (options) => {
  const { sim, leader, f1: successor, f2: other } = healthyCluster(options);
  const { term } = leader.durable;
  carryApart(sim);
  sim.run(300);
  ask(leader, successor);
  sim.runUntil("the other replica repoints to the target", 500, () => sourceOf(other) === successor.name);
  const { receiver } = other.mysqld;
  sim.runUntil("a new leader accepts writes", 1_000, newLeader(sim, leader));
  sim.run(300);
  if (successor.durable.ledTerm !== term + 1 || other.mysqld.receiver !== receiver)
    throw new Error(`transfer: ${sim.describe()}`);
  healAndSettle(sim);
};

/** No replica may repoint to a target that is missing commits, and that target cannot win. */
export const successorIsBehind: Scenario = (options) => {
  const { sim, leader, f1: successor, f2: other } = healthyCluster(options);
  leaveBehind(sim, leader, successor);
  ask(leader, successor);
  if (sim.reaches(600, () => sourceOf(other) === successor.name))
    throw new Error(
      "I9: a replica repointed to a switchover target that is missing some of its transactions",
    );
  sim.runUntil("a new leader accepts writes", 5_000, newLeader(sim, leader));
  healAndSettle(sim);
};

/** The target dies after the other replica has repointed to it, when every commit depends on it. */
export const successorDiesWhenTheOtherHasTurned: Scenario = (options) => {
  const { sim, leader, f1: successor, f2: other } = healthyCluster(options);
  sim.began = (_member, verb) => {
    if (verb !== "quiesce") return;
    successor.killPod(9_000);
    sim.clients.write(leader, () => undefined);
  };
  ask(leader, successor);
  if (!sim.reaches(2_500, () => sim.openLeader() === other))
    throw new Error(`transfer: writers are still blocked; ${sim.describe()}`);
  healAndSettle(sim);
};

/** Makes the repointed replica acknowledge commits of a term that its agent does not know about. */
function acknowledgesUnaware(options: Parameters<Scenario>[0]) {
  const { sim, leader, f1: successor, f2: other } = healthyCluster(options);
  let earlier: Heartbeat | undefined;
  carryApart(sim, (message, from, to) => {
    if (message.type === "heartbeat" && to === other && from === leader && !message.turn) earlier = message;
    return from !== successor || to !== other;
  });
  sim.run(300);
  // The former leader's mysqld receives nothing from the next term, but its agent responds.
  sim.began = (_member, verb) => verb === "drain" && sim.network.block(successor.name, leader.name);
  ask(leader, successor);
  sim.runUntil("a new leader accepts writes", 2_000, newLeader(sim, leader));
  const { ok } = sim.clients;
  sim.runUntil("the new leader acknowledges commits", 400, () => sim.clients.ok >= ok + 3);
  return { sim, leader, successor, other, earlier };
}

/**
 * The repointed replica loses commits that it acknowledged while the new leader is down. It must not vote for
 * the former leader.
 */
export const turnedAndLosesPower: Scenario = (options) => {
  const { sim, successor, other } = acknowledgesUnaware(options);
  successor.killPod(9_000);
  other.killPod(100);
  other.losePower(50);
  sim.run(7_000);
  healAndSettle(sim);
};

/** A heartbeat from before the switchover arrives late. The new leader's writes must not count as errant. */
export const turnedAndCalledBackLate: Scenario = (options) => {
  const { sim, other, earlier } = acknowledgesUnaware(options);
  const { uuid } = other.mysqld.volume;
  // A restarted agent would not know that the heartbeat is outdated.
  if (earlier) other.receive({ ...earlier, round: Number.MAX_SAFE_INTEGER });
  sim.run(100);
  healAndSettle(sim);
  if (other.mysqld.volume.uuid !== uuid) throw new Error("transfer: a replica with valid data was cloned");
};
