/** Applies the cluster's Services, and deletes obsolete ones together with the agents' EndpointSlices. */
import { findTakenServices } from "../../core/cluster/publishedHosts";
import { LABEL } from "../../../api/kinds/labels";
import { hasProxy, needsDualStackAddresses } from "../../../api/plan/services";
import { computeChangePlan } from "../../../api/plan/plan";
import { getClusterLocation, type ReconcileContext } from "../../core/reconciler/context";
import type { KubeObject } from "../../../lib/kube/objects";
import { deleteIfOwnedByCluster, type DependentPods } from "../../../lib/kube/foreign";
import {
  areProxiesEnabledOrPresent,
  isMainServiceRoutedToProxies,
  hasReadyProxy,
  readProxyWorkloads,
} from "../../core/lookups/proxies";
import { withProxyRouting } from "./proxyRouting";
import { buildClusterServices } from "./services";
import { type ObservedClusterState, appendNameConflicts } from "../../core/reconciler/observed";
import { resourceNames } from "../../../api/kinds/names";
import { mayOwnAny } from "../../core/reconciler/cacheHints";

export async function reconcileServices(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const pools = (context.cluster.spec.readReplicas ?? []).map(({ name }) => name);
  const wanted = buildClusterServices(
    getClusterLocation(context),
    context.cluster.spec,
    await chooseMainServiceTarget(context),
  );
  // Delete first, because a quota may reject new Services until the old ones are gone.
  await pruneServices(
    context,
    wanted.map(({ metadata }) => metadata.name),
  );
  await pruneSecondFamilySlices(context);
  const foreign = await context.applier.applyAll(await withProxyRouting(context, wanted), {
    dependents: createDependentsLookup(context.name, pools),
  });
  return appendNameConflicts(context, foreign);
}

/**
 * The main Service switches to the proxies once one is ready, and stays there until they are disabled.
 * Otherwise every brief proxy outage would make all clients bypass them. It is never an alias of a taken Service.
 */
async function chooseMainServiceTarget(context: ReconcileContext): Promise<"primary" | "proxy" | "none"> {
  const isFree = async (service: string) => (await findTakenServices(context, [service])).length === 0;
  const usesProxy =
    hasProxy(context.cluster.spec) &&
    (hasReadyProxy(await readProxyWorkloads(context)) || (await isMainServiceRoutedToProxies(context)));
  if (usesProxy && (await isFree(resourceNames.proxy(context.name)))) return "proxy";
  return (await isFree(resourceNames.primaryService(context.name))) ? "primary" : "none";
}

/**
 * Pods publish their addresses under these names, so they must wait if an unrelated Service has one of them.
 */
function createDependentsLookup(
  clusterName: string,
  pools: readonly string[],
): (service: KubeObject) => DependentPods {
  const common = [
    resourceNames.primaryService(clusterName),
    resourceNames.replicasService(clusterName),
    resourceNames.instancesService(clusterName),
  ];
  return ({ metadata: { name } }) => {
    if (common.includes(name)) return "every pod";
    const group = pools.find((pool) => resourceNames.poolService(clusterName, pool) === name);
    return group === undefined ? "no pod" : { group };
  };
}

async function pruneServices(context: ReconcileContext, wanted: readonly string[]): Promise<void> {
  const { kube, cluster, name, namespace } = context;
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "service" };
  const query = { apiVersion: "v1", kind: "Service", namespace, labels };
  if (!mayOwnAny(context, query, ({ metadata }) => !wanted.includes(metadata.name))) return;
  // Clients may still use the cached address of a proxy that was just disabled.
  const lingering = (await areProxiesEnabledOrPresent(context)) ? [resourceNames.proxy(name)] : [];
  const services = [...new Set([...wanted, ...lingering])];
  const stored = await kube.list<KubeObject>(query);
  const observed = { services: stored.map(({ metadata }) => metadata.name) };
  for (const step of computeChangePlan({ observed, desired: { services } })) {
    if (step.action !== "deleteService") continue;
    const own = { namespace, name: step.service };
    const slice = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", ...own };
    await deleteIfOwnedByCluster(kube, slice, name);
    if (needsDualStackAddresses(cluster.spec))
      await deleteIfOwnedByCluster(kube, { ...slice, name: resourceNames.secondSlice(step.service) }, name);
    await kube.delete({ apiVersion: "v1", kind: "Service", ...own });
  }
}

/** The agents stop maintaining slices for a second IP family once no Service is dual-stack. */
async function pruneSecondFamilySlices(context: ReconcileContext): Promise<void> {
  const { kube, cluster, name, namespace } = context;
  if (needsDualStackAddresses(cluster.spec)) return;
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  if (!mayOwnAny(context, ref, isSecondFamilySlice)) return;
  const stored = await kube.list<KubeObject>({ ...ref, labels: { [LABEL.cluster]: name } });
  for (const { metadata } of stored.filter(isSecondFamilySlice))
    await kube.delete({ ...ref, name: metadata.name });
}

/** Recognises the slice by comparing its name with the Service named in its label. */
const isSecondFamilySlice = ({ metadata }: KubeObject): boolean =>
  metadata.name === resourceNames.secondSlice(metadata.labels?.["kubernetes.io/service-name"] ?? "");
