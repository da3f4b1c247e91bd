/**
 * Decides which proxy workloads a cluster keeps. When the placement changes, the previous workload serves
 * clients until the new one is completely ready, so a change that cannot start causes no outage. Pure.
 */
import { hasPerNodeProxies } from "../../../api/plan/proxyPlacement";
import { DEFAULT_PROXY_INSTANCES } from "../../../api/plan/proxyPool";
import type { Pod } from "../../../lib/kube/objects";
import { isStopRequested, type DefaultedCluster } from "../../core/cluster/cluster";
import type { ProxyWorkloads } from "../../core/lookups/proxies";
import { countNodesWithReadyProxy, hasReadyProxyOnEveryNode } from "../../core/lookups/proxyPods";

export interface ProxyPlacementPlan {
  /** The number of proxies that the requested placement should have, and how many of them are ready. */
  readonly desired: number;
  readonly ready: number;
  /** Whether the workload of the requested placement is applied. */
  readonly appliesWorkload: boolean;
  readonly deletesDeployment: boolean;
  readonly deletesDaemonSet: boolean;
  /** Present if a Deployment remains, which needs a PodDisruptionBudget. Drains leave a DaemonSet's pods alone. */
  readonly budget: { readonly hasDaemonSet: boolean } | undefined;
}

export const planProxyPlacement = (
  cluster: DefaultedCluster,
  stored: ProxyWorkloads,
  pods: readonly Pod[],
): ProxyPlacementPlan =>
  hasPerNodeProxies(cluster.spec) ? planPerNode(cluster, stored, pods) : planShared(cluster, stored);

function planPerNode(
  cluster: DefaultedCluster,
  { deployment, daemonSet }: ProxyWorkloads,
  pods: readonly Pod[],
): ProxyPlacementPlan {
  const isStopped = isStopRequested(cluster);
  const keepsDeployment = !isStopped && !hasReadyProxyOnEveryNode(daemonSet, pods);
  return {
    desired: isStopped ? 0 : (daemonSet?.status?.desiredNumberScheduled ?? 0),
    ready: countNodesWithReadyProxy(daemonSet, pods),
    // A DaemonSet cannot be scaled to zero, so a stopped cluster has none.
    appliesWorkload: !isStopped,
    deletesDaemonSet: daemonSet !== undefined && isStopped,
    deletesDeployment: deployment !== undefined && !keepsDeployment,
    budget: deployment !== undefined && keepsDeployment ? { hasDaemonSet: true } : undefined,
  };
}

function planShared(
  cluster: DefaultedCluster,
  { deployment, daemonSet }: ProxyWorkloads,
): ProxyPlacementPlan {
  const desired = isStopRequested(cluster) ? 0 : (cluster.spec.proxy?.instances ?? DEFAULT_PROXY_INSTANCES);
  const ready = deployment?.status?.readyReplicas ?? 0;
  return {
    desired,
    ready,
    appliesWorkload: true,
    deletesDaemonSet: daemonSet !== undefined && ready >= desired,
    deletesDeployment: false,
    budget: { hasDaemonSet: daemonSet !== undefined },
  };
}
