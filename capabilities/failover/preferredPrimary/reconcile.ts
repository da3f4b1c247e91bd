/** Switches over to the preferred primary, or away from a primary whose disk is slow. */
import { listDeclaredMembers, INSTANCES_GROUP } from "../../../api/kinds/members";
import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import type { MemberStatus } from "../../../api/wire/memberStatus";
import { getErrorMessage } from "../../../utils/errorMessage";
import { getInstanceWeight } from "../../../api/plan/groups";
import { isAnyWindowOpen } from "../../../api/plan/windows";
import { wasElectedInNextTerm } from "../../core/cluster/members/leadership";
import type { ReconcileContext } from "../../core/reconciler/context";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { describePendingDisruption } from "../../core/reconciler/pendingEffects";
import { decidePreferredPrimaryStep, type WeightedVoter } from "./decide";
import { decideSlowDiskStep, findSlowDiskFailbackWait } from "./slowDisk";
import { findAgentEndpoint } from "../../core/lookups/agentEndpoint";
import { findWait } from "../../core/status/findWait";

/** The primary refuses a target with more lag, because writes would pause for as long. */
const MAX_TARGET_LAG_MS = 2_000;

/** Runs after the rollout reconciler, whose own switchovers take precedence. */
export async function reconcilePreferredPrimary(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { members, now } = context;
  const { leader } = members;
  if (!leader) return {};
  // The weights are ignored meanwhile, because the preferred instance's disk may be no faster.
  const slowDisk = await leaveSlowDisk(context, leader);
  if (slowDisk) return { slowDisk };
  if (!context.cluster.spec.overrides?.some(({ weight }) => weight !== undefined)) return {};
  const step = decidePreferredPrimaryStep({
    voters: listWeightedVoters(context),
    leader: leader.name,
    lastFailover: leader.lastFailover,
    blockingActivity: findConflictingWork(context),
    nowMs: now.getTime(),
  });
  if (step.action === "nothing") return {};
  const { target } = step;
  if (step.action === "wait") return { preferredPrimary: toObservation(step) };
  // A user's switchover holds until the next failover. This check needs an API request, so it comes last.
  const manualSwitchover = await findManualSwitchover(context, leader);
  if (manualSwitchover !== undefined) return {};
  const candidate = members.statuses.find(({ name }) => name === target) ?? { name: target };
  const wait = findSlowDiskFailbackWait(candidate, context.cluster.status?.slowDisks ?? [], now.getTime());
  if (wait) {
    await requestDiskTest(context, wait.diskTestInstance);
    return { preferredPrimary: { target, waitsFor: wait.waitsFor } };
  }
  const refusal = await requestSwitchover(context, target, `${target} is preferred`);
  return { preferredPrimary: { target, ...(refusal !== undefined && { waitsFor: refusal }) } };
}

/** Returns undefined if the primary's disk is not slow. */
async function leaveSlowDisk(
  context: ReconcileContext,
  primary: MemberStatus,
): Promise<ObservedClusterState["slowDisk"] | undefined> {
  const step = decideSlowDiskStep({
    primary,
    candidates: listSwitchoverCandidates(context),
    records: context.cluster.status?.slowDisks ?? [],
    blocker: findSlowDiskBlocker(context),
    nowMs: context.now.getTime(),
  });
  if (step.action === "nothing") return undefined;
  if (step.action === "record") return { target: step.to, record: step.record };
  if (step.action === "stay") {
    await requestDiskTest(context, step.diskTestInstance);
    return { noSwitchoverReason: step.reason };
  }
  const refusal = await requestSwitchover(context, step.to, `the disk of ${primary.name} is slow`);
  return refusal === undefined ? { target: step.to } : { noSwitchoverReason: `it is waiting for ${refusal}` };
}

/** A corrupt or fenced replica is not ready, and so has a health problem. */
function listSwitchoverCandidates(context: ReconcileContext): readonly MemberStatus[] {
  const { statuses, leader } = context.members;
  return listWeightedVoters(context)
    .filter(
      ({ name, weight, healthProblem }) => name !== leader?.name && weight > 0 && healthProblem === undefined,
    )
    .sort((a, b) => b.weight - a.weight)
    .flatMap(({ name }) => statuses.find((member) => member.name === name) ?? [])
    .filter(({ lagMs = Infinity }) => lagMs <= MAX_TARGET_LAG_MS);
}

/** Unlike a preference, a slow disk waits neither for a backup nor for a maintenance window. */
function findSlowDiskBlocker(context: ReconcileContext): string | undefined {
  const { failover, group } = context.cluster.spec;
  if (!failover.auto) return "spec.failover.auto is false";
  if (group?.writers === "all") return "every member accepts writes";
  const change = findWait(context, "slowDiskSwitchover") ?? describePendingDisruption(context);
  return change && `it is waiting for ${change}`;
}

/** A request that fails is repeated by the next reconcile. */
async function requestDiskTest(context: ReconcileContext, name: string | undefined): Promise<void> {
  const agent = findAgentEndpoint(context, name);
  if (agent) await context.agents.testDisk(...agent).catch(() => undefined);
}

const toObservation = ({
  action: _,
  ...rest
}: { readonly action: "wait" } & NonNullable<ObservedClusterState["preferredPrimary"]>) => rest;

const listWeightedVoters = ({ cluster, members }: ReconcileContext): readonly WeightedVoter[] =>
  listDeclaredMembers(cluster).flatMap(({ group, name, ordinal }) => {
    const one = members.all.find((each) => each.name === name);
    if (group !== INSTANCES_GROUP || !one || !members.hasVote(name)) return [];
    const { readySince } = one.pod ?? {};
    const readySinceMs = readySince === undefined ? undefined : Date.parse(readySince);
    return [
      {
        name,
        weight: getInstanceWeight(cluster.spec, ordinal),
        healthProblem: members.findHealthProblem(one),
        readySinceMs,
      },
    ];
  });

/** Returns a `waitsFor` phrase for work that a return to the preferred primary must not overlap with. */
function findConflictingWork(context: ReconcileContext): string | undefined {
  const { cluster, now } = context;
  const { maintenance } = cluster.spec;
  const change = findWait(context, "failback") ?? describePendingDisruption(context);
  if (change !== undefined) return change;
  const isClosed = maintenance?.restarts === "window" && !isAnyWindowOpen(maintenance.windows, now);
  return isClosed ? "a maintenance window" : undefined;
}

/** Returns the name of the MySQLOperation that made this member the primary, if any. */
async function findManualSwitchover(
  { kube, namespace, name }: ReconcileContext,
  leader: NonNullable<ReconcileContext["members"]["leader"]>,
): Promise<string | undefined> {
  const query = { apiVersion: API_VERSION, kind: MYSQLOPERATION_KIND, namespace };
  const all = await kube.list<MySQLOperation>(query);
  const switchovers = all.filter(
    ({ spec }) => spec.cluster === name && /^(switchover|failover)$/.test(spec.type),
  );
  return switchovers.find(
    ({ status }) => status?.phase === "Succeeded" && wasElectedInNextTerm(leader, status.before?.["term"]),
  )?.metadata.name;
}

/** Returns a `waitsFor` phrase if the switchover did not start. */
async function requestSwitchover(
  context: ReconcileContext,
  target: string,
  reason: string,
): Promise<string | undefined> {
  const agent = findAgentEndpoint(context, context.members.leader?.name);
  if (!agent) return "the primary to become reachable";
  const request = { to: target, reason, spare: true };
  const response = await context.agents.transfer(...agent, request).catch(getErrorMessage);
  if (typeof response === "string") return `the primary to respond (${response})`;
  return response.accepted ? undefined : `the primary to accept the switchover (${response.reason})`;
}
