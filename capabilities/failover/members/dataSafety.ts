/** Derives OnlyVotersAcknowledge and AgentsPatched from the agents' reports. */
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { listUnfixedRisks } from "../../../api/wire/safetyFixes";
import {
  falseCondition,
  trueCondition,
  joinInstanceNames,
  type ClusterStatusContext,
  type ConditionFinding,
} from "../../core/reconciler/statusFacts";

/** A condition is left out while no agent can vouch for it. */
export function buildDataSafetyConditions({
  members,
  observed,
}: ClusterStatusContext): readonly ConditionFinding[] {
  const agents = members.all.flatMap(({ member, kind }) => (kind === "witness" ? [] : (member ?? [])));
  if (agents.length === 0) return [];
  return [
    ...onlyVotersAcknowledge(agents, members.leader),
    agentsPatched(agents, observed.rollout?.agentUpdate?.waitsFor),
  ];
}

/** Former primaries count too: a failover is when the finding matters most. */
function onlyVotersAcknowledge(
  agents: readonly MemberStatus[],
  primary: MemberStatus | undefined,
): ConditionFinding[] {
  const clients = agents
    .flatMap(({ externalAcknowledgers = [] }) => externalAcknowledgers)
    .map(({ user, host, at }) => `account ${user} from ${host} at ${at}`);
  if (clients.length > 0) {
    const message =
      `An external semi-synchronous replica was disconnected: ${clients.join("; ")}. ` +
      "A failover could lose commits that only it has acknowledged. " +
      "Set rpl_semi_sync_replica_enabled=OFF on that replica, then run START REPLICA there.";
    return [falseCondition("OnlyVotersAcknowledge", "ExternalAcknowledger", message)];
  }
  const isGuarded =
    primary !== undefined && primary.group === undefined && (primary.configuration?.k ?? 0) > 0;
  return isGuarded
    ? [trueCondition("OnlyVotersAcknowledge", "No external semi-synchronous replica is connected.")]
    : [];
}

function agentsPatched(agents: readonly MemberStatus[], waitsFor: string | undefined): ConditionFinding {
  const outdated = agents.filter((agent) => listUnfixedRisks(agent).length > 0);
  if (outdated.length === 0)
    return trueCondition("AgentsPatched", "All reachable agents have every data-safety fix.");
  const risks = [...new Set(outdated.flatMap(listUnfixedRisks))].join("; ");
  const progress = waitsFor === undefined ? "" : ` The agent update is waiting for ${waitsFor}.`;
  const message = `Data-safety fixes are missing on ${joinInstanceNames(outdated)}: ${risks}.${progress}`;
  return falseCondition("AgentsPatched", "DataSafetyFixMissing", message);
}
