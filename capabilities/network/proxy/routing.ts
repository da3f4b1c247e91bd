/** Makes the Service `<c>-proxy` route clients to the proxy on their own node (docs/adr/0089). */
import type { V1Service } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import { hasPerNodeProxies, requestsLocalProxyTraffic } from "../../../api/plan/proxyPlacement";
import type { Pod, TypedKubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/run/context";
import type { ObservedClusterState } from "../../core/run/observed";
import { readOwnedObject } from "../../core/run/ownedObject";
import { readProxyDaemonSet } from "../../core/run/proxies";
import { hasReadyProxyOnEveryNode } from "./daemonSet";
import { buildProxyPodLabels } from "./deployment";

type Service = TypedKubeObject<V1Service>;

export const listProxyPods = ({ kube, name, namespace }: ReconcileContext): Promise<Pod[]> =>
  kube.list<Pod>({ apiVersion: "v1", kind: "Pod", namespace, labels: buildProxyPodLabels(name) });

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

/** Reads the routing from the stored Service. */
export async function readProxyRouting(
  context: ReconcileContext,
): Promise<ObservedClusterState["proxies"]["routing"]> {
  const ref = { apiVersion: "v1", kind: "Service", name: resourceNames.proxy(context.name) };
  const { spec } = (await readOwnedObject<Service>(context, ref)) ?? {};
  if (spec?.internalTrafficPolicy === "Local") return "Local";
  return spec?.trafficDistribution === "PreferSameNode" ? "PreferSameNode" : "Cluster";
}
