/** The only place that writes a MySQLCluster's status. It also emits the events for the change. */
import type { DefaultedCluster } from "../cluster/cluster";
import { buildBlockedDeletionEvents } from "../cluster/lifecycle/deletionProtection";
import { recordKubeEvents } from "../../../lib/kube/events";
import { toObjectRef } from "../../../lib/kube/objects";
import { computeMergePatch } from "../../../lib/kube/patch";
import { withAccessApprovals } from "./approvals";
import type { ObservedClusterState } from "../reconciler/observed";
import type { ReconcileDependencies } from "./dependencies";
import { throttleStatusUpdate } from "../status/throttle";
import { buildStatusChangeEvents } from "../status/events";
import type { ClusterStatus } from "../reconciler/statusFacts";

export async function writeClusterStatus(
  { kube, log, now, reconcilers }: ReconcileDependencies,
  cluster: DefaultedCluster,
  { status, observed }: { readonly status: ClusterStatus; readonly observed: Partial<ObservedClusterState> },
): Promise<void> {
  const { uid } = cluster.metadata;
  const patch = computeMergePatch(
    cluster.status,
    throttleStatusUpdate(cluster.status, withAccessApprovals(cluster, status), { now: now(), uid }),
  );
  if (patch) await kube.patchStatus(toObjectRef(cluster), patch);
  const changes = buildStatusChangeEvents(reconcilers, { before: cluster.status, after: status, observed });
  await recordKubeEvents({ kube, log }, cluster, [...buildBlockedDeletionEvents(cluster), ...changes], now());
}
