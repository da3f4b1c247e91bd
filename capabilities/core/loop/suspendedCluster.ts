/**
 * Handles clusters that are not reconciled normally, because they are paused, rejected, being deleted or
 * missing. Each reconciler reports on its pending requests why they are waiting.
 */
import type { ConditionType } from "../../../api/kinds/conditions";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { toDefaultedCluster, type DefaultedCluster } from "../cluster/cluster";
import { buildClusterMembers } from "../cluster/members/members";
import { isDeletionDeferred } from "../cluster/lifecycle/deletionProtection";
import { isAwaitingFinalArchive } from "../cluster/lifecycle/finalArchive";
import { readClusterSecrets } from "../cluster/secrets/secrets";
import { tearDownCluster } from "../cluster/lifecycle/teardown";
import { getErrorMessage } from "../../../utils/errorMessage";
import { findPersistentApiRejection } from "../../../lib/kube/errors";
import { toObjectRef } from "../../../lib/kube/objects";
import type { SuspendedCluster } from "../reconciler/reconciler";
import { DisruptionGuard, withDisruptionGuard } from "../reconciler/disruption";
import { reconcileFinalArchive } from "./finalArchive";
import type { ObservedClusterState } from "../reconciler/observed";
import { REQUEUE_BUSY_MS } from "../reconciler/requeueDelays";
import { getQueueKey, type ReconcileDependencies } from "./dependencies";
import type { ReconcileResult } from "../queue/queue";
import { runReconciler } from "./runReconcilers";
import type { ReconcileBlocker, ClusterCondition, ClusterStatus } from "../reconciler/statusFacts";
import { buildClusterStatus } from "../status/status";
import { writeClusterStatus } from "./writeStatus";

export async function handleMissingCluster(
  dependencies: ReconcileDependencies,
  key: string,
): Promise<ReconcileResult | undefined> {
  dependencies.metricsRecorder?.recordUnreachableAgents(key, undefined);
  const name = key.split("/")[1] ?? "";
  return notifyPendingRequests(dependencies, { key, waitsFor: `cluster ${name}, which does not exist` });
}

/** Archives the last commits, and then tears down the objects that the garbage collector does not delete. */
export async function handleDeletedCluster(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<ReconcileResult | undefined> {
  const { kube, now } = dependencies;
  await notifyPendingRequests(dependencies, { key: getQueueKey(cluster), cluster });
  const stored = isAwaitingFinalArchive(cluster) && (await kube.get<MySQLCluster>(toObjectRef(cluster)));
  if (stored && isAwaitingFinalArchive(toDefaultedCluster(stored)))
    return reconcileFinalArchive(dependencies, stored);
  const conditions = refreshConditions(dependencies, cluster, ["Stalled"]);
  await kube.patchStatus(toObjectRef(cluster), { phase: "Deleting", conditions });
  const fresh = (await kube.get<MySQLCluster>(toObjectRef(cluster))) ?? cluster;
  const isDone = await tearDownCluster(kube, toDefaultedCluster(fresh), now());
  return isDone ? undefined : { requeueAfterMs: REQUEUE_BUSY_MS };
}

export async function handlePausedCluster(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<ReconcileResult | undefined> {
  const status: ClusterStatus = {
    ...cluster.status,
    phase: "Paused",
    ...(isDeletionDeferred(cluster) && { conditions: refreshConditions(dependencies, cluster, ["Stalled"]) }),
    observedGeneration: cluster.metadata.generation,
  };
  await writeClusterStatus(dependencies, cluster, { status, observed: {} });
  return leaveRunning(dependencies, cluster, `cluster ${cluster.metadata.name} to be unpaused`);
}

/**
 * Reports the validation error. The pods keep running and certificates are still renewed, so that a rule
 * added in a new release does not take a cluster down months later.
 */
export async function handleRejectedSpec(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
  message: string,
): Promise<ReconcileResult | undefined> {
  const term = cluster.status?.term ?? 0;
  const status: ClusterStatus = {
    ...cluster.status,
    phase: term >= 1 ? cluster.status?.phase : "Failed",
    conditions: refreshConditions(dependencies, cluster, ["Ready", "Stalled"], {
      reason: "Refused",
      message,
    }),
    observedGeneration: cluster.metadata.generation,
  };
  await writeClusterStatus(dependencies, cluster, { status, observed: {} });
  const waitsFor = `the invalid spec of cluster ${cluster.metadata.name} to be corrected`;
  return leaveRunning(dependencies, cluster, waitsFor);
}

async function leaveRunning(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
  waitsFor: string,
): Promise<ReconcileResult | undefined> {
  const result = await notifyPendingRequests(dependencies, { key: getQueueKey(cluster), cluster, waitsFor });
  const again = [result?.requeueAfterMs, await runEssentialReconcilers(dependencies, cluster)].filter(
    (ms) => ms !== undefined,
  );
  return again.length === 0 ? undefined : { requeueAfterMs: Math.min(...again) };
}

/** Reports a rejection by the API server in Stalled, keeps the rest of the status, and throws the errors. */
export async function failUnobservedCluster(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
  failed: readonly unknown[],
): Promise<never> {
  const refusal = findPersistentApiRejection(failed);
  const conditions = refusal && refreshConditions(dependencies, cluster, ["Stalled"], refusal);
  const status: ClusterStatus = { ...cluster.status, ...(conditions && { conditions }) };
  if (conditions) await writeClusterStatus(dependencies, cluster, { status, observed: {} });
  throw new AggregateError(failed, failed.map(getErrorMessage).join("; "));
}

/**
 * Lets each reconciler update its pending requests. Requeues while any remain, because they can be cancelled
 * or time out.
 */
async function notifyPendingRequests(
  dependencies: ReconcileDependencies,
  suspended: Omit<SuspendedCluster, "now">,
): Promise<ReconcileResult | undefined> {
  const waits: number[] = [];
  for (const reconciler of dependencies.reconcilers) {
    const ms = await reconciler.onSuspended?.({ ...suspended, now: dependencies.now() }, dependencies);
    if (ms !== undefined) waits.push(ms);
  }
  return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
}

/** Rebuilds the given conditions without observing the instances, and keeps the others. */
function refreshConditions(
  { settings, now, reconcilers }: ReconcileDependencies,
  cluster: DefaultedCluster,
  conditionTypes: readonly ConditionType[],
  blocker?: ReconcileBlocker,
): ClusterCondition[] {
  const { clusterId = "", formerClusterIds = [], term = 0, conditions = [] } = cluster.status ?? {};
  const known = { clusterId, formerClusterIds, initialised: term >= 1, ...(blocker && { blocker }) };
  const status = buildClusterStatus(reconcilers, cluster, { ...known, observed: {}, settings, now: now() });
  const isAbout = ({ type }: ClusterCondition): boolean => conditionTypes.some((one) => one === type);
  return [...(status.conditions ?? []).filter(isAbout), ...conditions.filter((one) => !isAbout(one))];
}

/**
 * Runs the reconcilers that running members cannot do without, such as certificate renewal and volume
 * expansion. All of them run before any error is thrown. Returns the shortest requeue delay in ms.
 */
async function runEssentialReconcilers(
  dependencies: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<number | undefined> {
  const { namespace, name } = cluster.metadata;
  const { clusterId = "", formerClusterIds = [], term = 0 } = cluster.status ?? {};
  if (term === 0) return undefined;
  const secrets = await readClusterSecrets(dependencies.kube, cluster);
  const disruption = new DisruptionGuard();
  const context = {
    ...dependencies,
    ...withDisruptionGuard(dependencies, disruption),
    disruption,
    secrets,
    now: dependencies.now(),
    clusterId,
    formerClusterIds,
    initialised: true,
    cluster,
    members: buildClusterMembers(cluster, []),
    name,
    namespace,
  };
  let observed: Partial<ObservedClusterState> = {};
  const failed: unknown[] = [];
  const running = dependencies.reconcilers.filter(({ runsWhileSuspended }) => runsWhileSuspended);
  for (const reconciler of running) {
    const found = runReconciler(reconciler, { ...context, observed }, dependencies.metricsRecorder);
    observed = { ...observed, ...(await found.catch((error: unknown) => void failed.push(error))) };
  }
  if (failed.length > 0) throw new AggregateError(failed, failed.map(getErrorMessage).join("; "));
  const waits = running.flatMap((one) => one.requeueAfterMs?.(cluster.status ?? {}, observed) ?? []);
  return waits.length === 0 ? undefined : Math.min(...waits);
}
