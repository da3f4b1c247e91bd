/**
 * Scenarios (see scenarios.ts) that bound how long clients wait when replicas lag or the primary stalls. They
 * use the default timing, and the bounds are simulated time.
 */
import { computeElectionTuning } from "../../agent/raft/core";
import { simulateHealthyCluster, hasLeaderOtherThan } from "./healthyCluster";
import type { SimulatedMember } from "./member";
import { healAndSettleSimulation, type SimulationScenario } from "./scenarios";
import type { ClusterSimulation, ClusterSimulationOptions } from "./simulation";

type Options = Partial<ClusterSimulationOptions>;

const DEFAULT_TUNING = computeElectionTuning({ heartbeatMs: 150, electionTimeoutMs: 1_000 }, true);
const BACKLOG_MS = 15_000;
/** A frozen or half-connected primary must be replaced within 4 s. A real promotion needs the rest. */
const MAX_REPLACEMENT_MS = 3_500;

/** Returns a settled cluster with the default timing and fast appliers. */
export function simulateDefaultCluster(options: Options) {
  const cluster = simulateHealthyCluster({ adjustTuning: () => DEFAULT_TUNING, ...options });
  for (const member of cluster.sim.members) member.applyMs = 1;
  cluster.sim.run(1_000); // The promises that were made while mysqld was starting expire.
  cluster.sim.runUntil("every voter promises the minimum", 10_000, () =>
    cluster.followers.every(({ durable }) => durable.votePromiseMs === DEFAULT_TUNING.electionMinMs),
  );
  return cluster;
}

export function requireWithin(
  sim: ClusterSimulation,
  limitMs: number,
  what: string,
  isMet: () => boolean,
): void {
  if (!sim.tryRunUntil(limitMs, isMet))
    throw new Error(`availability: not within ${limitMs} ms: ${what} (${sim.describe()})`);
}

export function requireNoClone(sim: ClusterSimulation): void {
  const clone = sim.events.find(({ event }) => event.type === "Cloned");
  if (clone !== undefined) throw new Error(`availability: ${clone.member} was cloned`);
}

export function isolate(sim: ClusterSimulation, { name }: SimulatedMember): void {
  for (const other of sim.memberNames) sim.network.cutOff([name, other]);
}

/** Lets the replicas lag, and waits until every replica has received everything. */
function makeLag(sim: ClusterSimulation, laggards: readonly SimulatedMember[]): void {
  for (const member of laggards) member.startBacklog(BACKLOG_MS);
  sim.run(1_500);
  sim.clients.isPaused = true;
  sim.run(200);
  sim.clock.runAfter(1, () => (sim.clients.isPaused = false));
}

export const oneLaggardAndCrashScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: laggard, f2: current } = simulateDefaultCluster(options);
  makeLag(sim, [laggard]);
  leader.killMysqld("scenario");
  requireWithin(sim, 500, "the current replica opens", () => sim.writableLeader() === current);
  healAndSettleSimulation(sim);
};

export const oneLaggardAndLostNodeScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: laggard, f2: current } = simulateDefaultCluster(options);
  makeLag(sim, [laggard]);
  isolate(sim, leader);
  requireWithin(sim, 1_800, "the current replica opens", () => sim.writableLeader() === current);
  healAndSettleSimulation(sim);
};

/** A simulated rewind and restart take up to 0.63 s, and start 0.5 s after the election. */
export const allLagAndCrashScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  for (const member of followers) member.startBacklog(BACKLOG_MS);
  sim.run(1_500);
  leader.killMysqld("scenario");
  requireWithin(sim, 2_200, "the former primary opens again", () => sim.writableLeader() === leader);
  healAndSettleSimulation(sim);
  requireNoClone(sim);
};

/** Only the laggard has the last commits, so the current replica must not take over without them (I1). */
export const onlyLaggardHasLastCommitsScenario: SimulationScenario = (options) => {
  const { sim, leader, f1: laggard, f2: current } = simulateDefaultCluster(options);
  laggard.startBacklog(5_000);
  sim.run(1_000);
  sim.network.cutOff([leader.name, current.name]);
  const { okWrites } = sim.clients;
  sim.runUntil("only the laggard acknowledges", 1_000, () => sim.clients.okWrites >= okWrites + 3);
  isolate(sim, leader);
  const { term } = leader.durable;
  requireWithin(sim, 6_000, "a replica opens", hasLeaderOtherThan(sim, leader));
  if (laggard.durable.term > term + 2) throw new Error("availability: leadership was passed back and forth");
  healAndSettleSimulation(sim);
};

/** The stall must cause no kill, no election and no error for any client. */
function rideOut(
  options: Options,
  stall: (sim: ClusterSimulation, leader: SimulatedMember, ms: number) => void,
): void {
  const { sim, leader } = simulateDefaultCluster(options);
  const { term } = leader.durable;
  const { incarnation } = leader.mysqld;
  const { unknownOutcomes } = sim.clients;
  const ms = sim.random.between(700, 2_000);
  stall(sim, leader, ms);
  sim.run(ms);
  const { okWrites } = sim.clients;
  requireWithin(sim, 2_000, "writes resume", () => sim.clients.okWrites > okWrites);
  sim.run(3_000);
  const isUnharmed =
    leader.mysqld.incarnation === incarnation && sim.clients.unknownOutcomes === unknownOutcomes;
  if (sim.writableLeader() !== leader || leader.durable.term !== term || !isUnharmed)
    throw new Error(`availability: a stall of ${ms.toFixed(0)} ms was not ridden out (${sim.describe()})`);
  healAndSettleSimulation(sim);
}

export const shortFreezeScenario: SimulationScenario = (options) =>
  rideOut(options, (_sim, leader, ms) => leader.freeze(ms));

export const shortAgentStallScenario: SimulationScenario = (options) =>
  rideOut(options, (sim, leader, ms) => (leader.stalledUntil = sim.clock.now + ms));

export const shortFreezeOfAllScenario: SimulationScenario = (options) =>
  rideOut(options, (sim, _leader, ms) => sim.members.forEach((member) => member.freeze(ms)));

function cutAll(sim: ClusterSimulation, ms: number): void {
  sim.network.cutOff(sim.memberNames);
  sim.clock.runAfter(ms, () => sim.network.heal());
}

export const shortCutScenario: SimulationScenario = (options) =>
  rideOut(options, (sim, _leader, ms) => cutAll(sim, ms));

export const shortDistantFreezeScenario: SimulationScenario = (options) =>
  rideOut(options, (sim, leader, ms) => {
    sim.network.baseLatencyMs = 80;
    leader.freeze(ms);
  });

/** Returns a scenario in which another member must open within `limitMs` of the fault. */
const replacedWithin =
  (limitMs: number, inject: (sim: ClusterSimulation, leader: SimulatedMember) => void): SimulationScenario =>
  (options) => {
    const { sim, leader } = simulateDefaultCluster(options);
    inject(sim, leader);
    const isReplaced = (): boolean => sim.checker.newestWritableTerm.member !== leader.name;
    requireWithin(sim, limitMs, "another member opens", isReplaced);
    healAndSettleSimulation(sim);
    requireNoClone(sim);
  };

export const longFreezeScenario: SimulationScenario = (options) =>
  replacedWithin(MAX_REPLACEMENT_MS, (_sim, leader) => leader.freeze(10_000))(options);

export const deafPrimaryScenario: SimulationScenario = (options) =>
  replacedWithin(MAX_REPLACEMENT_MS, (sim, { name }) =>
    sim.memberNames.forEach((other) => sim.network.block(other, name)),
  )(options);

export const mutePrimaryScenario: SimulationScenario = (options) =>
  replacedWithin(MAX_REPLACEMENT_MS, (sim, { name }) =>
    sim.memberNames.forEach((other) => sim.network.block(name, other)),
  )(options);

export const lostNodeScenario: SimulationScenario = (options) => replacedWithin(1_500, isolate)(options);

export const lostPodScenario: SimulationScenario = (options) =>
  replacedWithin(1_500, (_sim, leader) => leader.killPod(5_000))(options);

/** The new agent accepts connections before the followers notice, but it is no longer the leader. */
export const quickAgentRestartScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateDefaultCluster(options);
  const { term } = leader.durable;
  leader.killAgent(100);
  requireWithin(sim, 1_500, "a primary opens", () => sim.checker.newestWritableTerm.term > term);
  healAndSettleSimulation(sim);
};

/** The stalled agent wakes up after its replacement has opened. Its mysqld must not serve again (I7). */
export const lateWakeUpScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateDefaultCluster(options);
  isolate(sim, leader);
  sim.runUntil("another member opens", 2_000, () => sim.checker.newestWritableTerm.member !== leader.name);
  sim.run(200);
  sim.network.heal();
  sim.run(1_000);
  healAndSettleSimulation(sim);
};

/** After a long cut, the links return one by one and the first elections are slow. */
export const longCutScenario: SimulationScenario = (options) => {
  const { sim, leader, f1, f2 } = simulateDefaultCluster(options);
  sim.network.cutOff(sim.memberNames);
  sim.clients.write(leader, () => undefined);
  sim.run(sim.random.between(3_500, 6_000));
  sim.network.heal();
  sim.network.cutOff([f1.name, f2.name]);
  sim.network.cutOff([leader.name, f2.name]);
  sim.run(sim.random.between(0, 1_500));
  sim.network.heal();
  f1.actionsHangUntil = f2.actionsHangUntil = sim.clock.now + 1_500;
  requireWithin(sim, 10_000, "another member opens", hasLeaderOtherThan(sim, leader));
  healAndSettleSimulation(sim);
  requireNoClone(sim);
};

/** The former primary's vote is needed, so it must not wait for an election that cannot happen. */
export const crashWithMissingVoterScenario: SimulationScenario = (options) => {
  const { sim, leader, f1 } = simulateDefaultCluster(options);
  f1.killPod(20_000);
  sim.run(1_500);
  const { term } = leader.durable;
  leader.killMysqld("scenario");
  requireWithin(sim, 7_000, "a primary opens", () => sim.checker.newestWritableTerm.term > term);
  healAndSettleSimulation(sim);
};

/** Stalls for 1.8 s of every 2 s. */
function stallRepeatedly(sim: ClusterSimulation, totalMs: number, stall: (ms: number) => void): void {
  for (let at = 0; at < totalMs; at += 2_000) sim.clock.runAfter(at, () => stall(1_800));
}

const countStallHandOvers = ({ events }: ClusterSimulation): number =>
  events.filter(({ event }) => event.type === "RepeatedStalls").length;

function requireHandOvers(sim: ClusterSimulation, expected: number): void {
  const count = countStallHandOvers(sim);
  if (count !== expected) throw new Error(`availability: the role was handed over ${count} times`);
}

export const repeatedFreezesScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateDefaultCluster(options);
  const end = sim.clock.now + 40_000;
  stallRepeatedly(sim, 40_000, (ms) => leader.freeze(ms));
  requireWithin(sim, 20_000, "another member opens", hasLeaderOtherThan(sim, leader));
  sim.runTo(end);
  requireHandOvers(sim, 1);
  if (sim.checker.newestWritableTerm.member === leader.name)
    throw new Error("availability: the stalling member is the primary again");
  healAndSettleSimulation(sim);
};

export const occasionalFreezesScenario: SimulationScenario = (options) => {
  const { sim, leader } = simulateDefaultCluster(options);
  for (let count = 0; count < 8; count++) {
    leader.freeze(2_000);
    sim.run(10_000);
  }
  requireHandOvers(sim, 0);
  healAndSettleSimulation(sim);
};

export const equallyStarvedScenario: SimulationScenario = (options) => {
  const { sim } = simulateDefaultCluster(options);
  stallRepeatedly(sim, 60_000, (ms) => sim.members.forEach((member) => member.freeze(ms)));
  sim.run(60_000);
  requireHandOvers(sim, 0);
  healAndSettleSimulation(sim);
};

/** Whichever member is the primary stalls, as it does if the clients' load is the cause. */
export const stallsFollowTheRoleScenario: SimulationScenario = (options) => {
  const { sim } = simulateDefaultCluster(options);
  stallRepeatedly(sim, 90_000, (ms) => sim.member(sim.checker.newestWritableTerm.member).freeze(ms));
  sim.run(90_000);
  requireHandOvers(sim, 1);
  healAndSettleSimulation(sim);
};
