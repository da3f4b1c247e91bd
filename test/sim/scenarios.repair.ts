/** Scenarios (see scenarios.ts) in which every replica has a local transaction or a stopped applier. */
import { hasLeaderOtherThan } from "./healthyCluster";
import type { SimulatedMember } from "./member";
import { healAndSettleSimulation, type SimulationScenario } from "./scenarios";
import { isolate, requireNoClone, requireWithin, simulateDefaultCluster } from "./scenarios.availability";
import type { ClusterSimulation } from "./simulation";

function requireWrites(sim: ClusterSimulation, limitMs: number): void {
  const { okWrites } = sim.clients;
  requireWithin(sim, limitMs, "a write is acknowledged", () => sim.clients.okWrites > okWrites);
}

export const flushedReplicasScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  const { term } = leader.durable;
  for (let count = 0; count < 10; count++) {
    for (const member of followers) member.flush();
    sim.run(sim.random.between(0, 500));
    requireWrites(sim, 500);
  }
  healAndSettleSimulation(sim);
  requireNoClone(sim);
  if (leader.durable.term !== term) throw new Error("availability: the statements caused an election");
};

/** The replicas' sets are incomparable, and the primary is lost before it has committed their GTIDs. */
export const flushedReplicasAndLostPrimaryScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  for (const member of followers) member.flush();
  isolate(sim, leader);
  requireWithin(sim, 6_000, "a replica opens", hasLeaderOtherThan(sim, leader));
  healAndSettleSimulation(sim);
  if (sim.events.some(({ member, event }) => event.type === "Cloned" && member !== leader.name))
    throw new Error("availability: a replica was cloned");
};

/** The restarted agents have no leader's set with which to tell their local transactions from the others. */
export const flushedReplicasAndRestartsScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  for (const member of followers) member.flush();
  for (const member of sim.members) member.killPod(member === leader ? 10_000 : 100);
  requireWithin(sim, 6_000, "a replica opens", hasLeaderOtherThan(sim, leader));
  healAndSettleSimulation(sim);
};

/** A real write between two harmless statements is still errant (I9). */
export const writeAmongFlushesScenario: SimulationScenario = (options) => {
  const { sim, f1 } = simulateDefaultCluster(options);
  f1.flush();
  const write = f1.mysqld.writeErrantTransaction();
  f1.flush();
  sim.nonDurableTransactions.push(write);
  sim.run(2_000);
  if (f1.durable.errantGtids !== write.gtid)
    throw new Error(`I9: the errant set is "${f1.durable.errantGtids}"`);
  healAndSettleSimulation(sim);
};

function stopAppliers(sim: ClusterSimulation, leader: SimulatedMember): void {
  leader.mysqld.write("client").stopsAppliers = true;
  sim.run(1_000);
  requireWrites(sim, 500);
}

/** Repeats the request, as the controller does, until the member has been cloned and has caught up. */
function rebuild(sim: ClusterSimulation, member: SimulatedMember, uuid = member.mysqld.volume.uuid): void {
  requireWithin(sim, 40_000, `${member.name} is rebuilt`, () => {
    if (member.mysqld.volume.uuid === uuid) member.post({ type: "rebuild" });
    return member.mysqld.volume.uuid !== uuid && !member.durable.abstain;
  });
}

/** Only the former primary can open, so the others must neither win nor make it discard its data. */
export const stoppedAppliersAndCrashScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  stopAppliers(sim, leader);
  sim.run(5_000); // An agent that has just started would wait longer for the others.
  leader.killMysqld("scenario");
  requireWithin(sim, 4_000, "the former primary opens again", () => sim.writableLeader() === leader);
  for (const member of followers) rebuild(sim, member);
  healAndSettleSimulation(sim);
};

/** After a restart, a replica does not know that its applier will fail, and may win an election. */
export const stoppedAppliersAndRestartsScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  stopAppliers(sim, leader);
  isolate(sim, leader);
  sim.run(300);
  for (const member of sim.members) member.killPod(sim.random.between(100, 500));
  sim.network.heal();
  requireWithin(sim, 30_000, "the former primary opens again", () => sim.writableLeader() === leader);
  requireNoClone(sim);
  for (const member of followers) rebuild(sim, member);
  healAndSettleSimulation(sim);
};

export const crashDuringRebuildScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  stopAppliers(sim, leader);
  sim.clock.runAfter(sim.random.between(0, 2_000), () => leader.killPod(300));
  for (const member of followers) rebuild(sim, member);
  sim.run(2_000);
  healAndSettleSimulation(sim);
};

/** Nobody can acknowledge, so the first replica clones a leader that cannot open. */
export const divergedReplicasScenario: SimulationScenario = (options) => {
  const { sim, leader, followers } = simulateDefaultCluster(options);
  for (const member of followers) sim.nonDurableTransactions.push(member.mysqld.writeErrantTransaction());
  sim.run(1_500);
  leader.killMysqld("its commits have stalled");
  sim.runUntil("the leader waits for a replica", 30_000, () => {
    const role = leader.agent?.state.role;
    return role?.role === "leader" && role.phase === "gathering";
  });
  for (const member of followers) rebuild(sim, member);
  healAndSettleSimulation(sim);
};
