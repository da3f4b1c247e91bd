/** The starting point of scenarios: a cluster that has been accepting writes for a while. */
import type { Member } from "./member";
import { Simulation, type SimulationOptions } from "./simulation";

/** Defaults to three members and seed 11. */
export function healthyCluster(options: Partial<SimulationOptions> = {}) {
  const sim = new Simulation({ seed: 11, members: 3, ...options });
  sim.runUntil("the first primary accepts writes", 10_000, () => sim.whyUnsettled() === undefined);
  sim.run(800);
  const leader = leaderOf(sim);
  const followers = sim.members.filter((member) => member !== leader);
  return { sim, leader, followers, f1: followers[0] as Member, f2: followers[1] as Member };
}

export function leaderOf(sim: Simulation): Member {
  const leader = sim.openLeader();
  if (leader === undefined) throw new Error(`no writable leader: ${sim.describe()}`);
  return leader;
}

/** Returns a condition that holds when a leader other than `old` accepts writes. */
export const newLeader = (sim: Simulation, old: Member) => (): boolean =>
  sim.openLeader() !== undefined && sim.openLeader() !== old;
