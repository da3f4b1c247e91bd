/** Executes at most one step of a rolling restart or an agent update per reconciliation. */
import { resourceNames } from "../../../api/kinds/names";
import { getPoolMaxUnavailable } from "../../../api/plan/groups";
import type { ReconcileContext } from "../../core/reconciler/context";
import { describePendingDisruption } from "../../core/reconciler/pendingEffects";
import { decideRolloutStep, type RolloutStep } from "./decide";
import { hasOutdatedReadOnlyMode, planRollingRestart } from "../../core/restarts/restarts";
import { decideAgentUpdateStep, type AgentUpdateStep } from "./agentUpdate";
import {
  describeMaintenanceWindowWait,
  describeRestartWindowWait,
} from "../../core/cluster/lifecycle/maintenanceWindow";
import type { ObservedInstance } from "../../core/cluster/instance";
import { getAgentAddress } from "../../../lib/agentClient/client";
import type { ObservedClusterState, RolloutProgress } from "../../core/reconciler/observed";
import { parseDurationMs } from "../../../api/kinds/duration";
import { getErrorMessage } from "../../../utils/errorMessage";
import { formatRfc3339 } from "../../../lib/kube/time";
import type { RolloutDelay, RolloutPacing } from "./pacing";
import { checkReplacement, getTemplateHold } from "../../core/restarts/preflight/check";
import { deleteTrialPods } from "../../core/restarts/preflight/trial";
import { getInstancePodRef } from "../../core/cluster/objects";
import { findAgentEndpoint } from "../../core/lookups/agentEndpoint";
import { describeOlderPodsWait } from "../../core/reconciler/olderPods";
import { findWait } from "../../core/status/findWait";

type StepResult = Pick<
  RolloutProgress,
  "waitsFor" | "restarted" | "needsApproval" | "awaitsWindow" | "preflightProblem"
> & { readonly isPaused?: boolean };

export async function reconcileRollout(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const outdated = [...planRollingRestart(context.members.all).outdated].map(([{ name }, reason]) => ({
    name,
    reason,
  }));
  const isOnDelete = context.cluster.spec.update.strategy === "onDelete";
  const upToDate = context.members.all.filter(({ name }) => !outdated.some((one) => one.name === name));
  const upToDatePods = upToDate.map(({ name }) => resourceNames.pod(name));
  await deleteTrialPods(context, upToDatePods);
  const restartResult = await restartNext(context);
  const agentUpdate = await updateNextAgent(context, restartResult);
  const { waitsFor, restarted, needsApproval, awaitsWindow } = restartResult ?? {};
  const pauseFlags = { ...(needsApproval && { needsApproval }), ...(awaitsWindow && { awaitsWindow }) };
  const since = outdated.length > 0 && {
    since: context.cluster.status?.rollout?.since ?? formatRfc3339(context.now),
  };
  const preflightProblem = restartResult?.preflightProblem;
  return {
    rollout: {
      outdated,
      isOnDelete,
      waitsFor,
      restarted,
      preflightProblem,
      agentUpdate,
      ...pauseFlags,
      ...since,
    },
  };
}

const toWaitResult = ({
  do: _,
  ...rest
}: Extract<RolloutStep | AgentUpdateStep, { readonly do: "wait" }>): RolloutDelay => rest;

function readPacing({ cluster, now, observed }: ReconcileContext): RolloutPacing {
  const { canary, settle, primary } = cluster.spec.update;
  const since = cluster.status?.rollout?.since;
  const windowWait = observed.operation?.awaitsRollout ? undefined : describeRestartWindowWait(cluster, now);
  return {
    canaryCount: canary,
    primaryPolicy: primary,
    maxUnavailableByPool: new Map(
      cluster.spec.readReplicas?.map((pool) => [pool.name, getPoolMaxUnavailable(pool)]),
    ),
    settleMs: parseDurationMs(settle),
    now: now.getTime(),
    ...(since !== undefined && { since }),
    ...(windowWait !== undefined && { windowWait }),
  };
}

/** Returns undefined if no restart is pending. */
async function restartNext(context: ReconcileContext): Promise<StepResult | undefined> {
  const { cluster, members } = context;
  const step = decideRolloutStep({
    namespace: cluster.metadata.namespace,
    members,
    strategy: cluster.spec.update.strategy,
    pacing: readPacing(context),
    findWait: (activity, instance) => findWait(context, activity, instance),
    pendingDisruption: describePendingDisruption(context),
  });
  switch (step.do) {
    case "nothing":
      return undefined;
    case "wait":
      return { ...toWaitResult(step), preflightProblem: step.awaitsWindow && findTemplateProblem(context) };
    case "pause":
      return { waitsFor: step.waitsFor, isPaused: true };
    case "switchover":
      // A switchover applies spec.readOnly without replacing any pod.
      if (hasOutdatedReadOnlyMode(step.from))
        return { waitsFor: await requestSwitchover(context, step.from) };
      return (
        (await runPreflight(context, step.from)) ?? { waitsFor: await requestSwitchover(context, step.from) }
      );
    case "restart": {
      const hold = await runPreflight(context, step.instance);
      if (hold) return hold;
      const { name, pod } = step.instance;
      const ref = getInstancePodRef(context.namespace, name);
      // On SIGTERM, the agent transfers leadership if it has it, and then stops mysqld.
      await context.kube.delete(ref, pod?.uid);
      return { restarted: { name, reason: step.reason } };
    }
  }
}

/** A mistake is reported when it is made, so that it can be corrected before the window opens. */
const findTemplateProblem = ({ observed }: ReconcileContext): string | undefined =>
  [...(observed.templateHolds?.values() ?? [])].find(({ problem }) => problem !== undefined)?.problem;

/** Returns undefined if the pod may be replaced. A failed check does not hold up agent updates. */
async function runPreflight(
  context: ReconcileContext,
  instance: ObservedInstance,
): Promise<StepResult | undefined> {
  // While the template is held, even a failed pod would only return with the same settings.
  const { pendingUpdate, restart } = instance.target ?? {};
  const hold =
    pendingUpdate && !restart
      ? getTemplateHold(context, instance)
      : await checkReplacement(context, instance);
  return (
    hold && { waitsFor: hold.waitsFor, preflightProblem: hold.problem, isPaused: hold.problem !== undefined }
  );
}

/** Returns what the rollout waits for next. */
async function requestSwitchover(context: ReconcileContext, from: ObservedInstance): Promise<string> {
  const agent = findAgentEndpoint(context, from.name);
  if (!agent) return `${from.name} to respond`;
  const reason = "rolling restart";
  const response = await context.agents.transfer(...agent, { reason, spare: true }).catch(getErrorMessage);
  if (typeof response === "string") return `${from.name} to switch over: ${response}`;
  return response.accepted
    ? `${from.name} to switch over`
    : `${from.name} to switch over: ${response.reason}`;
}

/** A rolling restart goes first, unless it is paused or waits for its window. A canary that awaits approval holds it. */
function describeRestartInProgress(restart: StepResult | undefined): string | undefined {
  if (restart === undefined || restart.isPaused || restart.awaitsWindow) return undefined;
  return restart.waitsFor ?? "the rolling restart to finish";
}

const findAgentUpdateBlocker = (context: ReconcileContext, restart?: StepResult): string | undefined =>
  describeOlderPodsWait(context.observed.instances) ??
  describeRestartInProgress(restart) ??
  findWait(context, "memberChange") ??
  describePendingDisruption(context);

async function updateNextAgent(
  context: ReconcileContext,
  restart: StepResult | undefined,
): Promise<RolloutDelay | undefined> {
  const { cluster, members, bundle, bundleSentAtByPod, observed } = context;
  const { credentials } = observed;
  if (!bundle || !credentials) return undefined;
  const { update, maintenance } = cluster.spec;
  const now = context.now.getTime();
  const step = decideAgentUpdateStep({
    members,
    sha256: bundle.sha256,
    policy: update.agent,
    primaryPolicy: update.primary,
    windowWait: maintenance?.windows?.length
      ? describeMaintenanceWindowWait(cluster, context.now)
      : undefined,
    pendingDisruption: findAgentUpdateBlocker(context, restart),
    sentAtByPod: bundleSentAtByPod,
    now,
  });
  if (step.do === "nothing") return undefined;
  if (step.do === "wait") return toWaitResult(step);
  const { name, pod } = step.instance;
  const address = getAgentAddress(context, step.instance);
  if (!address) return undefined;
  bundleSentAtByPod.set(pod?.uid ?? "", now);
  const response = await context.agents.upgradeAgent(address, credentials, bundle).catch(getErrorMessage);
  if (typeof response === "string") return { waitsFor: `${name} to accept the agent update: ${response}` };
  return { waitsFor: `${name} to start its updated agent` };
}
