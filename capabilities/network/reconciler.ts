/**
 * The reconciler for `spec.networkPolicy`, which is opt-in (docs/adr/0013-network-policies-are-asked-for.md).
 */
import { admittedBy } from "../../api/kinds/allowedNamespaces";
import { names } from "../../api/kinds/names";
import { KEEP } from "../../api/kinds/rights";
import type { Reconciler } from "../run/reconciler";
import { placeOf, type Context } from "../run/context";
import { withForeign, type Observed } from "../run/observed";
import { removeOwn } from "../run/ownObject";
import { areThere } from "../run/proxies";
import { networkPolicy, proxyPolicy } from "./policy";

export const networkPolicyReconciler: Reconciler = {
  name: "network",
  rights: [
    {
      apiVersion: "networking.k8s.io/v1",
      kinds: ["NetworkPolicy"],
      verbs: KEEP,
      why: "restricts connections to the pods of clusters with `spec.networkPolicy`",
    },
  ],
  reconcile,
};

async function reconcile(context: Context): Promise<Partial<Observed>> {
  const { networkPolicy: wanted } = context.cluster.spec;
  const place = placeOf(context);
  const isWanted = wanted !== undefined && wanted.enabled !== false;
  const proxies = isWanted && (await areThere(context)) ? [proxyPolicy(place, wanted)] : [];
  if (proxies.length === 0) await remove(context, names.proxy(context.name));
  if (!isWanted) await remove(context, names.networkPolicy(context.name));
  const policies = isWanted ? [networkPolicy(place, wanted, admittedBy(context.cluster)), ...proxies] : [];
  return policies.length === 0 ? {} : withForeign(context, await context.applier.all(policies));
}

const remove = (context: Context, name: string): Promise<void> =>
  removeOwn(context, { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", name });
