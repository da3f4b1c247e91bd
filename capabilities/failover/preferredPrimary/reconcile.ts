/** Switches over to the preferred primary. */
import { listDeclaredMembers, INSTANCES_GROUP } from "../../../api/kinds/members";
import { MYSQLOPERATION_KIND, type MySQLOperation } from "../../../api/kinds/mysqloperation";
import { API_VERSION } from "../../../api/kinds/names";
import { getErrorMessage } from "../../../lib/errorMessage";
import { getInstanceWeight } from "../../../api/plan/groups";
import { isAnyWindowOpen } from "../../../api/plan/windows";
import { getAgentAddress } from "../../../lib/agentClient/client";
import { wasElectedInNextTerm } from "../../core/cluster/members/leadership";
import type { ReconcileContext } from "../../core/run/context";
import type { ObservedClusterState } from "../../core/run/observed";
import { describePendingDisruption } from "../../core/run/pendingEffects";
import { describeScalingWait } from "../../core/run/status/scaling";
import { decidePreferredPrimaryStep, type WeightedVoter } from "./decide";

/** Runs after the rollout reconciler, whose own switchovers take precedence. */
export async function reconcilePreferredPrimary(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { members, now } = context;
  const { leader } = members;
  if (!leader || !context.cluster.spec.overrides?.some(({ weight }) => weight !== undefined)) return {};
  const step = decidePreferredPrimaryStep({
    voters: listWeightedVoters(context),
    leader: leader.name,
    last: leader.lastFailover,
    busy: findConflictingWork(context),
    nowMs: now.getTime(),
  });
  if (step.do === "nothing") return {};
  const { to } = step;
  if (step.do === "wait") return { preference: toObservation(step) };
  // A user's switchover holds until the next failover. This check needs an API request, so it comes last.
  const manualSwitchover = await findManualSwitchover(context, leader);
  if (manualSwitchover !== undefined) return {};
  const refusal = await requestSwitchover(context, to);
  return { preference: { to, ...(refusal !== undefined && { waitsFor: refusal }) } };
}

const toObservation = ({
  do: _,
  ...rest
}: { readonly do: "wait" } & NonNullable<ObservedClusterState["preference"]>) => rest;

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
        lacks: members.findHealthProblem(one),
        readySinceMs,
      },
    ];
  });

/** Returns a `waitsFor` phrase for work that a switchover must not overlap with. */
function findConflictingWork(context: ReconcileContext): string | undefined {
  const { cluster, observed, now } = context;
  const { maintenance } = cluster.spec;
  const { operation, exchange, backups, rollout } = observed;
  if (operation) return `MySQLOperation ${operation.name} to complete`;
  if (exchange) return `MySQLRestore ${exchange.name} to be concluded`;
  if (backups?.active !== undefined) return `MySQLBackup ${backups.active} to complete`;
  if (rollout && rollout.outdated.length > 0) return "the rolling restart to complete";
  const isClosed = maintenance?.restarts === "window" && !isAnyWindowOpen(maintenance.windows, now);
  return (
    describeScalingWait(context) ??
    describePendingDisruption(context) ??
    (isClosed ? "a maintenance window" : undefined)
  );
}

/** Returns the name of the MySQLOperation that made this member the primary, if any. */
async function findManualSwitchover(
  { kube, namespace, name }: ReconcileContext,
  leader: NonNullable<ReconcileContext["members"]["leader"]>,
): Promise<string | undefined> {
  const all = await kube.list<MySQLOperation>({
    apiVersion: API_VERSION,
    kind: MYSQLOPERATION_KIND,
    namespace,
  });
  const mine = all.filter(({ spec }) => spec.cluster === name && /^(switchover|failover)$/.test(spec.type));
  return mine.find(
    ({ status }) => status?.phase === "Succeeded" && wasElectedInNextTerm(leader, status.before?.["term"]),
  )?.metadata.name;
}

/** Returns a `waitsFor` phrase if the switchover did not start. */
async function requestSwitchover(context: ReconcileContext, to: string): Promise<string | undefined> {
  const { credentials, instances = [] } = context.observed;
  const from = instances.find(({ name }) => name === context.members.leader?.name);
  const address = from && getAgentAddress(context, from);
  if (!credentials || !address) return "the primary to become reachable";
  const wanted = { to, reason: `${to} is preferred`, spare: true };
  const answer = await context.agents.transfer(address, credentials, wanted).catch(getErrorMessage);
  if (typeof answer === "string") return `the primary to respond (${answer})`;
  return answer.accepted ? undefined : `the primary to accept the switchover (${answer.reason})`;
}
