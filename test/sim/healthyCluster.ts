/** The starting point of scenarios: a cluster that has been accepting writes for a while. */
import type { SimulatedMember } from "./member";
import { ClusterSimulation, type ClusterSimulationOptions } from "./simulation";

/** Defaults to three members and seed 11. */
export function simulateHealthyCluster(options: Partial<ClusterSimulationOptions> = {}) {
  const sim = new ClusterSimulation({ seed: 11, members: 3, ...options });
  sim.runUntil("the first primary accepts writes", 10_000, () => sim.unsettledReason() === undefined);
  sim.run(800);
  const leader = requireWritableLeader(sim);
  const followers = sim.members.filter((member) => member !== leader);
  return { sim, leader, followers, f1: followers[0] as SimulatedMember, f2: followers[1] as SimulatedMember };
}

export function requireWritableLeader(sim: ClusterSimulation): SimulatedMember {
  const leader = sim.writableLeader();
  if (leader === undefined) throw new Error(`no writable leader: ${sim.describe()}`);
  return leader;
}

/** Returns a condition that holds when a leader other than `old` accepts writes. */
export const hasLeaderOtherThan = (sim: ClusterSimulation, old: SimulatedMember) => (): boolean =>
  sim.writableLeader() !== undefined && sim.writableLeader() !== old;
