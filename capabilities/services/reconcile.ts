/** Applies the cluster's Services, and deletes obsolete ones together with the agents' EndpointSlices. */
import { LABEL } from "../../api/kinds/labels";
import { hasProxy, wantsBothFamilies } from "../../api/plan/services";
import { planOf } from "../../api/plan/plan";
import { placeOf, type Context } from "../run/context";
import type { KubeObject } from "../../kube/objects";
import { deleteOwn, type Dependents } from "../../kube/foreign";
import { areThere, frontLeadsToProxies, readProxies } from "../run/proxies";
import { services } from "./services";
import { type Observed, withForeign } from "../run/observed";
import { names } from "../../api/kinds/names";

export async function reconcileServices(context: Context): Promise<Partial<Observed>> {
  const pools = (context.cluster.spec.readReplicas ?? []).map(({ name }) => name);
  const wanted = services(placeOf(context), context.cluster.spec, await frontLeadsTo(context));
  // Clients may still use the cached address of a proxy that was just disabled.
  const late = (await areThere(context)) ? [names.proxy(context.name)] : [];
  // Delete first, because a quota may reject new Services until the old ones are gone.
  await prune(context, [...new Set([...wanted.map(({ metadata }) => metadata.name), ...late])]);
  await pruneSecond(context);
  const foreign = await context.applier.all(wanted, { dependents: dependentsOf(context.name, pools) });
  return withForeign(context, foreign);
}

/**
 * The main Service switches to the proxies once one is ready, and stays there until they are disabled.
 * Otherwise every brief proxy outage would make all clients bypass them.
 */
async function frontLeadsTo(context: Context): Promise<"primary" | "proxy"> {
  if (!hasProxy(context.cluster.spec)) return "primary";
  if (((await readProxies(context))?.status?.readyReplicas ?? 0) > 0) return "proxy";
  return (await frontLeadsToProxies(context)) ? "proxy" : "primary";
}

/**
 * Pods publish their addresses under these names, so they must wait if an unrelated Service has one of them.
 */
function dependentsOf(c: string, pools: readonly string[]): (service: KubeObject) => Dependents {
  const common = [names.primaryService(c), names.replicasService(c), names.instancesService(c)];
  return ({ metadata: { name } }) => {
    if (common.includes(name)) return "every pod";
    const group = pools.find((pool) => names.poolService(c, pool) === name);
    return group === undefined ? "no pod" : { group };
  };
}

async function prune({ kube, cluster, name, namespace }: Context, wanted: readonly string[]): Promise<void> {
  const labels = { [LABEL.cluster]: name, [LABEL.component]: "service" };
  const stored = await kube.list<KubeObject>({ apiVersion: "v1", kind: "Service", namespace, labels });
  const found = { services: stored.map(({ metadata }) => metadata.name) };
  for (const step of planOf({ found, wanted: { services: wanted } })) {
    if (step.do !== "unserve") continue;
    const own = { namespace, name: step.service };
    const slice = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", ...own };
    await deleteOwn(kube, slice, name);
    if (wantsBothFamilies(cluster.spec))
      await deleteOwn(kube, { ...slice, name: names.secondSlice(step.service) }, name);
    await kube.delete({ apiVersion: "v1", kind: "Service", ...own });
  }
}

/** The agents stop maintaining slices for a second IP family once no Service is dual-stack. */
async function pruneSecond({ kube, cluster, name, namespace }: Context): Promise<void> {
  if (wantsBothFamilies(cluster.spec)) return;
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const stored = await kube.list<KubeObject>({ ...ref, labels: { [LABEL.cluster]: name } });
  for (const { metadata } of stored.filter(isSecondSlice)) await kube.delete({ ...ref, name: metadata.name });
}

/** Recognises the slice by comparing its name with the Service named in its label. */
const isSecondSlice = ({ metadata }: KubeObject): boolean =>
  metadata.name === names.secondSlice(metadata.labels?.["kubernetes.io/service-name"] ?? "");
