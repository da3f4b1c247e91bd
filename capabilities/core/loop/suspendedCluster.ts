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
  ports: ReconcileDependencies,
  key: string,
): Promise<ReconcileResult | undefined> {
  ports.meter?.agents(key, undefined);
  const name = key.split("/")[1] ?? "";
  return notifyPendingRequests(ports, { key, waitsFor: `cluster ${name}, which does not exist` });
}

/** Archives the last commits, and then tears down the objects that the garbage collector does not delete. */
export async function handleDeletedCluster(
  ports: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<ReconcileResult | undefined> {
  const { kube, now } = ports;
  await notifyPendingRequests(ports, { key: getQueueKey(cluster), cluster });
  const stored = isAwaitingFinalArchive(cluster) && (await kube.get<MySQLCluster>(toObjectRef(cluster)));
  if (stored && isAwaitingFinalArchive(toDefaultedCluster(stored)))
    return reconcileFinalArchive(ports, stored);
  const conditions = refreshConditions(ports, cluster, ["Stalled"]);
  await kube.patchStatus(toObjectRef(cluster), { phase: "Deleting", conditions });
  const fresh = (await kube.get<MySQLCluster>(toObjectRef(cluster))) ?? cluster;
  const isDone = await tearDownCluster(kube, toDefaultedCluster(fresh), now());
  return isDone ? undefined : { requeueAfterMs: REQUEUE_BUSY_MS };
}

export async function handlePausedCluster(
  ports: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<ReconcileResult | undefined> {
  const status: ClusterStatus = {
    ...cluster.status,
    phase: "Paused",
    ...(isDeletionDeferred(cluster) && { conditions: refreshConditions(ports, cluster, ["Stalled"]) }),
    observedGeneration: cluster.metadata.generation,
  };
  await writeClusterStatus(ports, cluster, { status, observed: {} });
  return leaveRunning(ports, cluster, `cluster ${cluster.metadata.name} to be unpaused`);
}

/**
 * Reports the validation error. The pods keep running and certificates are still renewed, so that a rule
 * added in a new release does not take a cluster down months later.
 */
export async function handleRejectedSpec(
  ports: ReconcileDependencies,
  cluster: DefaultedCluster,
  refused: string,
): Promise<ReconcileResult | undefined> {
  const term = cluster.status?.term ?? 0;
  const status: ClusterStatus = {
    ...cluster.status,
    phase: term >= 1 ? cluster.status?.phase : "Failed",
    conditions: refreshConditions(ports, cluster, ["Ready", "Stalled"], {
      reason: "Refused",
      message: refused,
    }),
    observedGeneration: cluster.metadata.generation,
  };
  await writeClusterStatus(ports, cluster, { status, observed: {} });
  return leaveRunning(ports, cluster, `the invalid spec of cluster ${cluster.metadata.name} to be corrected`);
}

async function leaveRunning(
  ports: ReconcileDependencies,
  cluster: DefaultedCluster,
  waitsFor: string,
): Promise<ReconcileResult | undefined> {
  const result = await notifyPendingRequests(ports, { key: getQueueKey(cluster), cluster, waitsFor });
  const again = [result?.requeueAfterMs, await runEssentialReconcilers(ports, cluster)].filter(
    (ms) => ms !== undefined,
  );
  return again.length === 0 ? undefined : { requeueAfterMs: Math.min(...again) };
}

/** Reports a rejection by the API server in Stalled, keeps the rest of the status, and throws the errors. */
export async function failUnobservedCluster(
  ports: ReconcileDependencies,
  cluster: DefaultedCluster,
  failed: readonly unknown[],
): Promise<never> {
  const refusal = findPersistentApiRejection(failed);
  const conditions = refusal && refreshConditions(ports, cluster, ["Stalled"], refusal);
  const status: ClusterStatus = { ...cluster.status, ...(conditions && { conditions }) };
  if (conditions) await writeClusterStatus(ports, cluster, { status, observed: {} });
  throw new AggregateError(failed, failed.map(getErrorMessage).join("; "));
}

/**
 * Lets each reconciler update its pending requests. Requeues while any remain, because they can be cancelled
 * or time out.
 */
async function notifyPendingRequests(
  ports: ReconcileDependencies,
  held: Omit<SuspendedCluster, "now">,
): Promise<ReconcileResult | undefined> {
  const waits: number[] = [];
  for (const reconciler of ports.reconcilers) {
    const ms = await reconciler.hold?.({ ...held, now: ports.now() }, ports);
    if (ms !== undefined) waits.push(ms);
  }
  return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
}

/** Rebuilds the given conditions without observing the instances, and keeps the others. */
function refreshConditions(
  { settings, now, reconcilers }: ReconcileDependencies,
  cluster: DefaultedCluster,
  about: readonly ConditionType[],
  blocker?: ReconcileBlocker,
): ClusterCondition[] {
  const { clusterId = "", formerClusterIds = [], term = 0, conditions = [] } = cluster.status ?? {};
  const known = { clusterId, formerClusterIds, initialised: term >= 1, ...(blocker && { blocker }) };
  const status = buildClusterStatus(reconcilers, cluster, { ...known, observed: {}, settings, now: now() });
  const isAbout = ({ type }: ClusterCondition): boolean => about.some((one) => one === type);
  return [...(status.conditions ?? []).filter(isAbout), ...conditions.filter((one) => !isAbout(one))];
}

/**
 * Runs the reconcilers that running members cannot do without, such as certificate renewal and volume
 * expansion. All of them run before any error is thrown. Returns the shortest requeue delay in ms.
 */
async function runEssentialReconcilers(
  ports: ReconcileDependencies,
  cluster: DefaultedCluster,
): Promise<number | undefined> {
  const { namespace, name } = cluster.metadata;
  const { clusterId = "", formerClusterIds = [], term = 0 } = cluster.status ?? {};
  if (term === 0) return undefined;
  const secrets = await readClusterSecrets(ports.kube, cluster);
  const disruption = new DisruptionGuard();
  const own = { ...withDisruptionGuard(ports, disruption), disruption, secrets, now: ports.now() };
  const context = {
    ...ports,
    ...own,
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
  const running = ports.reconcilers.filter(({ alsoWhileHeld }) => alsoWhileHeld);
  for (const reconciler of running) {
    const found = runReconciler(reconciler, { ...context, observed }, ports.meter);
    observed = { ...observed, ...(await found.catch((error: unknown) => void failed.push(error))) };
  }
  if (failed.length > 0) throw new AggregateError(failed, failed.map(getErrorMessage).join("; "));
  const waits = running.flatMap(
    (reconciler) => reconciler.comeAgainMs?.(cluster.status ?? {}, observed) ?? [],
  );
  return waits.length === 0 ? undefined : Math.min(...waits);
}
