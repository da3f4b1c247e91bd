/** Decides whether a member may lose its data now. A loss that no cluster can survive would prove nothing. */
import { instanceOfMember } from "../../api/kinds/names";
import type { Member } from "./member";
import type { Simulation } from "./simulation";

/**
 * Allows one loss of data at a time, and counts it. A majority of voters must keep everything (protocol.md,
 * Power loss).
 */
export function mayLoseData(sim: Simulation, member: Member): boolean {
  const config = sim.newestConfig();
  if (config === undefined || sim.losses > 0) return false;
  // With k = 0 only one member holds a commit, and no election is possible after losing one of two voters.
  // Voters that are about to be removed do not count.
  const wanted = sim.controller.names("voter", "witness");
  const staying = config.voters.filter((id) => wanted.includes(instanceOfMember(id)));
  if (config.k === 0 || staying.length < 3 || sim.isChanging()) return false;
  // A leader with an outdated intent may remove another voter.
  if (!sim.members.every((one) => one.parked || sim.controller.isHeardBy(one))) return false;
  if (config.witnesses.length > 0 && !sim.hearsAll()) return false; // An unresponsive voter may be removed next.
  const sound = othersSound(sim, member.name);
  if (sound) sim.losses++;
  return sound;
}

function othersSound({ members }: Simulation, name: string): boolean {
  return members.every(
    ({ name: other, durable, mysqld, parked }) =>
      parked ||
      other === name ||
      (!durable.abstain && !durable.cloning && !mysqld.volume.unsafe && durable.quarantined === ""),
  );
}
