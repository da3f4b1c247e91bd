/** Membership faults: changes to the desired members, replaced volumes, and quorum loss with recovery. */
import { findQuorumRecoveryBlocker } from "../../agent/raft/core";
import { computeElectionQuorum } from "../../api/plan/quorum";
import { SIMULATED_WITNESS_NAME } from "./controller";
import { tryReserveDataLoss } from "./dataLoss";
import type { SimulatedMember } from "./member";
import type { ClusterSimulation } from "./simulation";

export type MembershipFault =
  | "scaleOut"
  | "scaleIn"
  | "addWitness"
  | "dropWitness"
  | "addLearner"
  | "replace"
  | "loseMajority";

/** The time that an administrator takes to decide on quorum recovery. */
const RECOVERY_DECISION_MS = 2_500;

export function injectMembershipFault(
  sim: ClusterSimulation,
  kind: MembershipFault,
  member: SimulatedMember,
  ms: number,
): void {
  const { controller, random, memberNames } = sim;
  const spare = memberNames.find(
    (name) => name !== SIMULATED_WITNESS_NAME && controller.findDesiredMember(name)?.role !== "voter",
  );
  switch (kind) {
    case "scaleOut":
      return controller.addMember("voter", spare);
    case "scaleIn":
      return controller.removeMember(random.pick(controller.listNames("voter")));
    case "addWitness":
      return controller.addMember(
        "witness",
        memberNames.find((name) => name === SIMULATED_WITNESS_NAME),
      );
    case "dropWitness":
      return controller.removeMember(controller.listNames("witness")[0]);
    case "addLearner":
      return controller.findDesiredMember(spare ?? "") === undefined
        ? controller.addMember("learner", spare)
        : controller.removeMember(spare);
    case "replace": // Like `kubectl delete pvc,pod`, which immediately replaces the volume.
      return tryReserveDataLoss(sim, member) ? (member.killPod(50), member.wipeVolume()) : undefined;
    case "loseMajority":
      return loseMajority(sim, member, ms);
  }
}

/**
 * Stops a majority until an administrator has recovered the cluster from one survivor. The lost members then
 * return.
 */
function loseMajority(sim: ClusterSimulation, survivor: SimulatedMember, ms: number): void {
  const config = sim.newestConfig();
  const { memberId } = survivor;
  if (config === undefined || sim.dataLossCount > 0 || sim.isChangingMembership()) return;
  const others = sim.members.filter((one) => one !== survivor && config.voters.includes(one.memberId));
  if (others.length === 0 || !config.voters.includes(memberId) || config.witnesses.includes(memberId)) return;
  sim.dataLossCount++;
  const { clusterId } = survivor.durable;
  for (const one of others.slice(0, computeElectionQuorum(config.voters.length)))
    one.killPod(RECOVERY_DECISION_MS + 1_500 + 3 * ms);
  const to = sim.random.uuid();
  const requestRecovery = (): void => {
    const state = survivor.agent?.state;
    const now = survivor.agent?.localNow ?? 0;
    if (survivor.durable.clusterId !== clusterId || survivor.memberId !== memberId) return;
    const majority =
      others.filter(({ podUp }) => podUp).length + 1 >= computeElectionQuorum(config.voters.length);
    if (majority) return; // The quorum is back, so no recovery is needed.
    if (state !== undefined)
      survivor.post(
        findQuorumRecoveryBlocker(state, now) === undefined
          ? { type: "recover", clusterId: to }
          : { type: "recoveryPlanned" },
      );
    sim.clock.runAfter(300, requestRecovery);
  };
  sim.clock.runAfter(RECOVERY_DECISION_MS, requestRecovery);
}
