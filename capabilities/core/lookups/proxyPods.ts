/** Finds a cluster's proxy pods, and the nodes that have a ready one. */
import { LABEL } from "../../../api/kinds/labels";
import type { Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../reconciler/context";
import type { ProxyDaemonSet } from "./proxies";

export const PROXY_COMPONENT = "proxy";

export const buildProxyPodLabels = (clusterName: string) => ({
  [LABEL.cluster]: clusterName,
  [LABEL.component]: PROXY_COMPONENT,
});

export const listProxyPods = ({ kube, name, namespace }: ReconcileContext): Promise<Pod[]> =>
  kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels: buildProxyPodLabels(name) });

/**
 * Returns a lower bound of the number of selected nodes that have a ready proxy. `numberReady` considers only
 * a node's oldest pod, so it misses a node whose old pod is shutting down beside a ready replacement. The pods
 * show such a node, but not whether a node is still selected.
 */
export function countNodesWithReadyProxy(
  daemonSet: ProxyDaemonSet | undefined,
  pods: readonly Pod[],
): number {
  const { desiredNumberScheduled = 0, numberReady = 0, numberMisscheduled = 0 } = daemonSet?.status ?? {};
  const nodes = new Set(pods.filter(isReadyDaemonPod).map(({ spec }) => spec?.nodeName));
  return Math.min(desiredNumberScheduled, Math.max(numberReady, nodes.size - numberMisscheduled));
}

const isReadyDaemonPod = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp === undefined &&
  (metadata.ownerReferences ?? []).some(({ kind }) => kind === "DaemonSet") &&
  (status?.conditions ?? []).some((condition) => condition.type === "Ready" && condition.status === "True");

export function hasReadyProxyOnEveryNode(
  daemonSet: ProxyDaemonSet | undefined,
  pods: readonly Pod[],
): boolean {
  const ready = countNodesWithReadyProxy(daemonSet, pods);
  return ready > 0 && ready === daemonSet?.status?.desiredNumberScheduled;
}
