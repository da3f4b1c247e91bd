/** Makes the Service `<c>-proxy` route clients to the proxy on their own node (docs/adr/0089). */
import type { V1Service } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import { hasPerNodeProxies, requestsLocalProxyTraffic } from "../../../api/plan/proxyPlacement";
import type { TypedKubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";
import { readProxyDaemonSet } from "../../core/lookups/proxies";
import { hasReadyProxyOnEveryNode, listProxyPods } from "../../core/lookups/proxyPods";

type Service = TypedKubeObject<V1Service>;

/** Returns the cluster's Services, with the routing that the proxies' placement needs. */
export async function withProxyRouting(context: ReconcileContext, services: Service[]): Promise<Service[]> {
  if (!hasPerNodeProxies(context.cluster.spec)) return services;
  const routing = await chooseRouting(context);
  return services.map((service) =>
    service.metadata.name === resourceNames.proxy(context.name)
      ? { ...service, spec: { ...service.spec, ...routing } }
      : service,
  );
}

/** While a selected node lacks a proxy, using another node's proxy is better than having traffic dropped. */
async function chooseRouting(context: ReconcileContext): Promise<Service["spec"]> {
  if (!requestsLocalProxyTraffic(context.cluster.spec))
    return { internalTrafficPolicy: "Cluster", trafficDistribution: "PreferSameNode" };
  const isSafe = hasReadyProxyOnEveryNode(await readProxyDaemonSet(context), await listProxyPods(context));
  return { internalTrafficPolicy: isSafe ? "Local" : "Cluster" };
}
