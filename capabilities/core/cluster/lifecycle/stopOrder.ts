/**
 * The order in which a cluster is stopped. The primary stops accepting writes and finishes pending commits,
 * without a switchover. The pods then shut down cleanly, with the former primary last.
 */
import { resourceNames } from "../../../../api/kinds/names";
import { computeChangePlan, findPlanStep } from "../../../../api/plan/plan";
import type { DefaultedCluster } from "../cluster";
import type { ObservedInstance } from "../instance";
import { getIntentEpoch, hasOutdatedIntent } from "../intent";
import { findLastPrimary, reportsPrimaryRole } from "../members/leadership";
import { listVotersOnDeletedVolumes } from "../volumes/dataLossGuard";
import { toPlanMember, selectInstancesByName } from "../members/planMembers";

export type ClusterStopStep =
  | { readonly do: "nothing" }
  | { readonly do: "wait"; readonly waitsFor: string }
  | { readonly do: "shutDown"; readonly instances: readonly string[]; readonly waitsFor: string };

/**
 * After this time the primary is stopped even if it is still open, as happens with an older agent or
 * unacknowledged commits.
 */
const PRIMARY_CLOSE_TIMEOUT_MS = 30_000;

/**
 * The version of the intent that requests the stop, and whether the primary's time to act on it has expired.
 */
export interface ClusterStopRequest {
  readonly epoch: number;
  readonly generation: number;
  readonly overdue: boolean;
}

export function buildStopRequest(cluster: DefaultedCluster, now: Date): ClusterStopRequest {
  const reconciling = cluster.status?.conditions?.find(({ type }) => type === "Reconciling");
  const sinceMs =
    reconciling?.status === "True" ? now.getTime() - Date.parse(reconciling.lastTransitionTime) : 0;
  const { generation = 1 } = cluster.metadata;
  return { epoch: getIntentEpoch(cluster), generation, overdue: sinceMs > PRIMARY_CLOSE_TIMEOUT_MS };
}

/** Returns the next step, in the order that admission announces. Called on every reconcile. */
export function decideNextStopStep(
  instances: readonly ObservedInstance[],
  request: ClusterStopRequest,
): ClusterStopStep {
  const up = instances.filter(isUp);
  const blocker = findStopBlocker(up);
  if (blocker !== undefined) return wait(blocker);
  const withPods = instances.filter(({ pod }) => pod !== undefined).map(({ name }) => name);
  if (up.length === 0)
    return withPods.length === 0 ? { do: "nothing" } : wait(`${withPods.join(", ")} to shut down`);
  const voting = up.filter(({ kind }) => kind !== "learner");
  const open = voting.find(({ member }) => reportsPrimaryRole(member));
  const waves = planStopWaves(instances, (open ?? findLastPrimary(voting))?.name);
  const at = waves.findIndex((wave) => wave.some(isUp));
  // An unresponsive member counts as stopped, because a pod on a lost node never terminates.
  const closing = waves.slice(0, at).flatMap((wave) => wave.filter(({ member }) => member !== undefined));
  if (closing.length > 0) return wait(`${closing.map(({ name }) => name).join(", ")} to shut down`);
  const next = (waves[at] ?? []).filter(isUp);
  if (next.some(({ kind }) => kind !== "learner") && !request.overdue) {
    const unaware = voting.find(({ member }) => member !== undefined && hasOutdatedIntent(member, request));
    if (open) return wait(`${open.name} to finish pending commits and stop accepting writes`);
    if (unaware) return wait(`${unaware.name} to receive the stop request`);
  }
  const names = next.map(({ name }) => name);
  return { do: "shutDown", instances: names, waitsFor: `${names.join(", ")} to shut down` };
}

/**
 * Returns a `waitsFor` phrase if stopping the cluster would lose data. Admission rejects such a stop, but a
 * volume can be deleted just afterwards.
 */
export function findStopBlocker(instances: readonly ObservedInstance[]): string | undefined {
  if (instances.some(({ usesEmptyDir }) => usesEmptyDir === true))
    return "manual intervention: stopping would lose the data, which is in emptyDir volumes. Set spec.stopped: false, or delete the cluster";
  const volumes = listVotersOnDeletedVolumes(instances).map(({ name }) => resourceNames.dataVolume(name));
  if (volumes.length === 0) return undefined;
  return `manual intervention: stopping would lose the volumes that are marked for deletion (${volumes.join(", ")}). Set spec.stopped: false until StorageHealthy is True`;
}

const isUp = ({ replicas = 0 }: ObservedInstance): boolean => replicas > 0;

/** Groups the members that stop together, using the plan that admission prints (api/plan/plan.ts). */
function planStopWaves(
  instances: readonly ObservedInstance[],
  leader: string | undefined,
): readonly (readonly ObservedInstance[])[] {
  const observed = { members: instances.map(toPlanMember), stopped: false };
  const step = findPlanStep(
    computeChangePlan({ observed, desired: { stopped: true }, primary: leader }),
    "stop",
  );
  return (step?.waves ?? []).map((wave) => selectInstancesByName(wave, instances));
}

const wait = (waitsFor: string): ClusterStopStep => ({ do: "wait", waitsFor });
