/**
 * Updates the agents in running pods to this release, one at a time, while mysqld keeps running. Followers go
 * first, and the leader goes last after transferring leadership. A faulty bundle halts the update at the
 * first member, which does not become ready until its supervisor reverts to the last working bundle. Pure.
 */
import { isOlderMysqlVersion } from "../../../api/mysql/versions";
import { computeChangePlan, findPlanStep } from "../../../api/plan/plan";
import { listUnfixedRisks } from "../../../api/wire/safetyFixes";
import type { ClusterMembers } from "../../core/cluster/members/members";
import { toPlanMember, selectInstancesByName } from "../../core/cluster/members/planMembers";
import { describePendingAgentUpdate, type AgentUpdateAttempts } from "../../core/reconciler/pendingEffects";
import type { ObservedInstance } from "../../core/cluster/instance";
import { describeManualSwitchoverWait, type RolloutDelay } from "./pacing";

export interface AgentUpdateInput extends AgentUpdateAttempts {
  readonly members: ClusterMembers;
  /** With `lazy`, only the agents that lack a data-safety fix are replaced. */
  readonly policy: "lazy" | "window" | "now";
  /** A `waitsFor` phrase, set only if the cluster has maintenance windows and none is open. */
  readonly windowWait?: string;
  /** Whether the switchover before the leader's update is automatic or manual. */
  readonly primaryPolicy?: "switchover" | "manual";
  /** Work that goes first, or the last disruptive action if its effect has not been observed yet. */
  readonly pendingDisruption?: string;
}

export type AgentUpdateStep =
  | { readonly do: "nothing" }
  | ({ readonly do: "wait" } & RolloutDelay)
  | { readonly do: "renew"; readonly instance: ObservedInstance };

/** An agent that does not report its bundle is skipped, because it cannot accept a new one. */
export function decideAgentUpdateStep(input: AgentUpdateInput): AgentUpdateStep {
  const { members, sha256, policy, windowWait, pendingDisruption } = input;
  const outdated = members.all.filter(
    (instance) => runsOtherBundle(instance, sha256) && (policy !== "lazy" || lacksSafetyFix(instance)),
  );
  const next = selectNextInstance(outdated, input);
  if (!next) return { do: "nothing" };
  const blocker =
    pendingDisruption ??
    findBundleRejection(outdated, input) ??
    describePendingAgentUpdate(members.all, input);
  if (blocker !== undefined) return { do: "wait", waitsFor: blocker };
  if (policy !== "now" && windowWait !== undefined) {
    const waitsFor = `${windowWait} to update the agents (to update them at once, set spec.update.agent: now)`;
    return { do: "wait", waitsFor, awaitsWindow: true };
  }
  if (!members.leader) return { do: "wait", waitsFor: "a primary before updating the agents" };
  const delay = findSwitchoverDelay(next, input);
  if (delay) return { do: "wait", ...delay };
  if (members.canRestartAgent(next)) return { do: "renew", instance: next };
  return { do: "wait", waitsFor: "enough healthy voters to update the agents safely" };
}

const lacksSafetyFix = ({ member }: ObservedInstance): boolean =>
  member !== undefined && listUnfixedRisks(member).length > 0;

function findSwitchoverDelay(
  { name }: ObservedInstance,
  { members: { leader, electable }, primaryPolicy }: AgentUpdateInput,
): RolloutDelay | undefined {
  if (name !== leader?.name || electable.length <= 1) return undefined;
  if (primaryPolicy === "manual")
    return { waitsFor: describeManualSwitchoverWait(name), needsApproval: true };
  // An upgrade of MySQL cannot be rolled back once a primary has run the new version.
  if (electable.some(({ member }) => isOlderMysqlVersion(leader.mysqlVersion, member?.mysqlVersion)))
    return { waitsFor: `the MySQL upgrade of ${name}, which also updates its agent`, needsApproval: true };
  return undefined;
}

/**
 * Follows the plan that admission prints (api/plan/plan.ts). The leader's agent transfers leadership
 * automatically before it exits.
 */
function selectNextInstance(
  outdated: readonly ObservedInstance[],
  { members }: AgentUpdateInput,
): ObservedInstance | undefined {
  const buildPlanState = (agentOf: (one: ObservedInstance) => "outdated" | "current") => ({
    members: members.all.map((one) => ({ ...toPlanMember(one), agentRelease: agentOf(one) })),
  });
  const observed = buildPlanState((one) => (outdated.includes(one) ? "outdated" : "current"));
  const steps = computeChangePlan({
    observed,
    desired: buildPlanState(() => "current"),
    primary: members.leader?.name,
  });
  return selectInstancesByName(
    findPlanStep(steps, "renew")?.steps.map(({ name }) => name) ?? [],
    outdated,
  )[0];
}

function runsOtherBundle({ member, pod }: ObservedInstance, sha256: string | undefined): boolean {
  const own = member?.bundle?.sha256 ?? "";
  return sha256 !== undefined && own !== "" && own !== sha256 && pod?.terminating === false;
}

/** A bundle that one member rejected is not sent to any other. */
function findBundleRejection(
  outdated: readonly ObservedInstance[],
  { sentAtByPod }: AgentUpdateAttempts,
): string | undefined {
  const tried = outdated.find(
    ({ pod, member }) => sentAtByPod.has(pod?.uid ?? "") && member?.bundle?.refused !== undefined,
  );
  return (
    tried &&
    `a working agent release (${tried.name} rejected the update: ${tried.member?.bundle?.refused ?? ""})`
  );
}
