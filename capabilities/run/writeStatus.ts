/** The only place that writes a MySQLCluster's status. It also emits the events for the change. */
import type { DefaultedCluster } from "../cluster/cluster";
import { buildBlockedDeletionEvents } from "../cluster/protection";
import { recordKubeEvents } from "../../kube/events";
import { toObjectRef } from "../../kube/objects";
import { computeMergePatch } from "../../kube/patch";
import { withAccessApprovals } from "./approvals";
import type { ObservedClusterState } from "./observed";
import type { ReconcileDependencies } from "./ports";
import { throttleStatusUpdate } from "./status/damped";
import { buildStatusChangeEvents } from "./status/events";
import type { ClusterStatus } from "./status/facts";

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
