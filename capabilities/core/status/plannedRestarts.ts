/**
 * Distinguishes an instance that is restarting as planned from one that has failed (ADR 0052). This affects
 * only what is reported: a restarting instance still counts as unavailable in every decision.
 */
import { formatRfc3339 } from "../../../lib/kube/time";
import { isStopRequested } from "../cluster/cluster";
import { describeInstanceState, hasStartupProblem, type ObservedInstance } from "../cluster/instance";
import type { ClusterStatusContext } from "../reconciler/statusFacts";

type RestartFacts = Pick<ClusterStatusContext, "cluster" | "members" | "observed" | "now">;

/** A restart that takes longer is reported as a failure. */
const MAX_RESTART_MS = 600_000;

/**
 * Returns when the planned restart of an instance began (RFC 3339). It begins when the pod of a ready instance
 * is deleted, and ends when the instance is healthy again.
 */
export function getRestartingSince(
  instance: ObservedInstance,
  { cluster, members, observed, now }: RestartFacts,
): string | undefined {
  const { name } = instance;
  if (!isExpectedBack(instance) || isStopRequested(cluster)) return undefined;
  if (isRestartedNow(instance, observed)) return formatRfc3339(now);
  const { ready, restartingSince } = cluster.status?.members?.find((one) => one.name === name) ?? {};
  if (restartingSince !== undefined) {
    const isOverdue = now.getTime() - Date.parse(restartingSince) >= MAX_RESTART_MS;
    return isOverdue || members.findHealthProblem(instance) === undefined ? undefined : restartingSince;
  }
  return ready === true && isPodBeingReplaced(instance) ? formatRfc3339(now) : undefined;
}

const isExpectedBack = ({ isInSpec, pod }: ObservedInstance): boolean => isInSpec && !pod?.isStuckTerminating;

const isRestartedNow = ({ name, member }: ObservedInstance, { rollout }: RestartFacts["observed"]): boolean =>
  rollout?.restarted?.name === name && member?.ready === true;

/** A drain or a user may delete a pod too. That is a restart only if the data outlives the pod. */
const isPodBeingReplaced = ({ pod, volumeDeleted, usesEmptyDir }: ObservedInstance): boolean =>
  pod?.terminating === true && !volumeDeleted && !usesEmptyDir;

/** Lists the instances whose planned restart shows no sign of failure. */
export function listRestartingInstances(facts: RestartFacts): readonly ObservedInstance[] {
  return facts.members.all.filter(
    (one) => getRestartingSince(one, facts) !== undefined && !hasStartupProblem(one),
  );
}

/** A cluster with one or two voters has no primary while one of them restarts. */
export function isUnavailableForRestart(facts: RestartFacts): boolean {
  const voters = facts.members.all.filter(({ kind }) => kind !== "learner");
  if (facts.members.writers.length > 0 || voters.length > 2) return false;
  const restarting = listRestartingInstances(facts);
  const others = voters.filter((one) => !restarting.includes(one));
  return others.length < voters.length && others.every(isWaitingForPrimary);
}

const isWaitingForPrimary = (instance: ObservedInstance): boolean =>
  instance.member !== undefined && !hasStartupProblem(instance);

/** Checks that a planned restart is in progress, and that it accounts for every instance that is not ready. */
export function isOnlyRestarting(facts: RestartFacts): boolean {
  const restarting = listRestartingInstances(facts);
  const others = facts.members.all.filter((one) => !restarting.includes(one));
  if (isUnavailableForRestart(facts)) return others.every(isWaitingForPrimary);
  return restarting.length > 0 && others.every(({ member }) => member?.ready === true);
}

/** Returns one sentence for each restarting instance, or "" if there is none. */
export const describeRestarts = (facts: RestartFacts): string =>
  listRestartingInstances(facts)
    .map((instance) => `Restarting ${instance.name}: ${describeRestartStage(instance)}.`)
    .join(" ");

export function describeRestartStage(instance: ObservedInstance): string {
  const { pod, member } = instance;
  const isStarting = member === undefined && pod?.phase === "Running" && !pod.terminating;
  return isStarting ? "waiting for the agent to start" : describeInstanceState(instance);
}
