/** Builds the DaemonSet of `placement: perNode` (docs/adr/0089). Pure. */
import type { ControllerSettings } from "../../core/cluster/settings";
import type { ProxyDaemonSet } from "../../core/lookups/proxies";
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
    nodeSelector: pod.nodeSelector,
    tolerations: pod.tolerations ?? cluster.spec.pod.tolerations,
  });
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata,
    spec: {
      ...spec,
      // With a delay, a surge update can stall: the DaemonSet controller keeps only its earliest timer, and so
      // misses a later pod's becoming available. Clients stay on their node, so they need no pause between nodes.
      minReadySeconds: 0,
      // A node keeps its old pod until the replacement is ready, so its clients always have a local proxy.
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxSurge: "10%", maxUnavailable: 0 } },
    },
  };
}
