/** Builds the DaemonSet of `placement: perNode` (docs/adr/0089), and interprets its status. Pure. */
import type { Pod } from "../../../lib/kube/objects";
import type { ControllerSettings } from "../../core/cluster/settings";
import type { ProxyDaemonSet } from "../../core/run/proxies";
import { buildProxyWorkloadFields } from "./deployment";
import type { ProxyDeploymentInput } from "./kind";

export function buildProxyDaemonSet(
  input: ProxyDeploymentInput,
  settings: ControllerSettings,
): ProxyDaemonSet {
  const { cluster, proxy } = input;
  const { pod = {} } = proxy;
  const { metadata, spec } = buildProxyWorkloadFields(input, settings, {
    // The proxies belong on the clients' nodes, so the members' node selector is not inherited.
    nodeSelector: { "kubernetes.io/os": "linux", ...pod.nodeSelector },
    tolerations: pod.tolerations ?? cluster.spec.pod.tolerations,
  });
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata,
    spec: {
      ...spec,
      // A node keeps its old pod until the replacement is ready, so its clients always have a local proxy.
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: "10%", maxUnavailable: 0 } },
    },
  };
}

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
