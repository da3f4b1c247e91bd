/** Decides whether a member may lose its data now. A loss that no cluster can survive would prove nothing. */
import { isNewerConfig } from "../../agent/raft/core/logComparison";
import { getInstanceName } from "../../api/kinds/names";
import type { SimulatedMember } from "./member";
import type { ClusterSimulation } from "./simulation";

/**
 * Allows one loss of data at a time, and counts it. A majority of voters must keep everything (protocol.md,
 * Power loss).
 */
export function tryReserveDataLoss(sim: ClusterSimulation, member: SimulatedMember): boolean {
  const config = sim.newestConfig();
  if (config === undefined || sim.dataLossCount > 0) return false;
  // With k = 0 only one member holds a commit, and no election is possible after losing one of two voters.
  // Voters that are about to be removed do not count.
  const wanted = sim.controller.listNames("voter", "witness");
  const staying = config.voters.filter((id) => wanted.includes(getInstanceName(id)));
  if (config.k === 0 || staying.length < 3 || sim.isChangingMembership()) return false;
  // A configuration that only this member has stored is lost with it.
  const isStoredElsewhere = sim.members.some(
    ({ name, durable }) => name !== member.name && !isNewerConfig(config, durable.config),
  );
  if (!isStoredElsewhere) return false;
  // A leader with an outdated intent may remove another voter.
  if (!sim.members.every((one) => one.isPodAbsent || sim.controller.hasCurrentIntent(one))) return false;
  if (config.witnesses.length > 0 && !sim.areAllVotersResponsive()) return false; // An unresponsive voter may be removed next.
  const othersAreIntact = areOthersIntact(sim, member.name);
  if (othersAreIntact) sim.dataLossCount++;
  return othersAreIntact;
}

/** Returns `first` and as many other voters as a majority can spare, or nobody if no data may be lost now. */
export function reserveMinorityOfVolumes(sim: ClusterSimulation, first: SimulatedMember): SimulatedMember[] {
  if (!tryReserveDataLoss(sim, first)) return [];
  const wanted = sim.controller.listNames("voter", "witness");
  const voters = sim.members.filter(
    ({ memberId, name }) => wanted.includes(name) && sim.newestConfig()?.voters.includes(memberId),
  );
  return [first, ...voters.filter((one) => one !== first)].slice(0, Math.floor((voters.length - 1) / 2));
}

/** Every member loses all of its unflushed writes, and those in `wiped` lose their volumes. */
export function cutPowerEverywhere(
  sim: ClusterSimulation,
  wiped: readonly SimulatedMember[],
  ms: number,
): void {
  for (const member of sim.members) {
    member.killPod(sim.random.between(50, ms + 100));
    if (wiped.includes(member)) member.wipeVolume();
    else member.losePower(member.mysqld.volume.unflushedCount);
  }
}

function areOthersIntact({ members }: ClusterSimulation, name: string): boolean {
  return members.every(
    ({ name: other, durable, mysqld, isPodAbsent }) =>
      isPodAbsent ||
      other === name ||
      (!durable.abstain &&
        !durable.cloning &&
        !mysqld.volume.mayHaveLostWrites &&
        durable.errantGtids === ""),
  );
}
