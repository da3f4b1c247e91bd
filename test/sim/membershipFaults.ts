/** Membership faults: changes to the desired members, replaced volumes, and quorum loss with recovery. */
import { recoveryRefusal } from "../../agent/raft";
import { electionQuorum } from "../../api/plan/quorum";
import { WITNESS } from "./controller";
import { mayLoseData } from "./dataLoss";
import type { Member } from "./member";
import type { Simulation } from "./simulation";

export type MembershipFault =
  | "scaleOut"
  | "scaleIn"
  | "addWitness"
  | "dropWitness"
  | "addLearner"
  | "replace"
  | "loseMajority";

/** The time that an administrator takes to decide on quorum recovery. */
const GIVE_UP_MS = 2_500;

export function changeMembership(sim: Simulation, kind: MembershipFault, member: Member, ms: number): void {
  const { controller, random, names } = sim;
  const spare = names.find((name) => name !== WITNESS && controller.wants(name)?.role !== "voter");
  switch (kind) {
    case "scaleOut":
      return controller.add("voter", spare);
    case "scaleIn":
      return controller.drop(random.pick(controller.names("voter")));
    case "addWitness":
      return controller.add(
        "witness",
        names.find((name) => name === WITNESS),
      );
    case "dropWitness":
      return controller.drop(controller.names("witness")[0]);
    case "addLearner":
      return controller.wants(spare ?? "") === undefined
        ? controller.add("learner", spare)
        : controller.drop(spare);
    case "replace": // Like `kubectl delete pvc,pod`, which immediately replaces the volume.
      return mayLoseData(sim, member) ? (member.killPod(50), member.wipe()) : undefined;
    case "loseMajority":
      return loseMajority(sim, member, ms);
  }
}

/**
 * Stops a majority until an administrator has recovered the cluster from one survivor. The lost members then
 * return.
 */
function loseMajority(sim: Simulation, survivor: Member, ms: number): void {
  const config = sim.newestConfig();
  const { memberId } = survivor;
  if (config === undefined || sim.losses > 0 || sim.isChanging()) return;
  const others = sim.members.filter((one) => one !== survivor && config.voters.includes(one.memberId));
  if (others.length === 0 || !config.voters.includes(memberId) || config.witnesses.includes(memberId)) return;
  sim.losses++;
  const { clusterId } = survivor.durable;
  for (const one of others.slice(0, electionQuorum(config.voters.length)))
    one.killPod(GIVE_UP_MS + 1_500 + 3 * ms);
  const to = sim.random.uuid();
  const ask = (): void => {
    const state = survivor.agent?.state;
    const now = survivor.agent?.localNow ?? 0;
    if (survivor.durable.clusterId !== clusterId || survivor.memberId !== memberId) return;
    const majority = others.filter(({ podUp }) => podUp).length + 1 >= electionQuorum(config.voters.length);
    if (majority) return; // The quorum is back, so no recovery is needed.
    if (state !== undefined)
      survivor.post(
        recoveryRefusal(state, now) === undefined
          ? { type: "recover", clusterId: to }
          : { type: "recoveryPlanned" },
      );
    sim.clock.after(300, ask);
  };
  sim.clock.after(GIVE_UP_MS, ask);
}
