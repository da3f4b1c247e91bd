/**
 * The reconciler for `spec.networkPolicy`, which is opt-in (docs/adr/0013-network-policies-are-asked-for.md).
 */
import { listAllowedNamespaces } from "../../../api/kinds/allowedNamespaces";
import { resourceNames } from "../../../api/kinds/names";
import { MANAGED_RESOURCE_VERBS } from "../../../api/kinds/permissions";
import { hasBinlogService } from "../../../api/plan/services";
import { buildBinlogGatewaySelector } from "../../../api/wire/binlogGateway";
import type { Reconciler } from "../../core/reconciler/reconciler";
import { getClusterLocation, type ReconcileContext } from "../../core/reconciler/context";
import { appendNameConflicts, type ObservedClusterState } from "../../core/reconciler/observed";
import { deleteOwnedObject } from "../../core/reconciler/ownedObject";
import { areProxiesEnabledOrPresent } from "../../core/lookups/proxies";
import {
  buildBinlogGatewayNetworkPolicy,
  buildInstanceNetworkPolicy,
  buildProxyNetworkPolicy,
} from "./policy";
import { mayOwnObject } from "../../core/reconciler/cacheHints";

export const networkPolicyReconciler: Reconciler = {
  name: "network",
  permissions: [
    {
      apiVersion: "networking.k8s.io/v1",
      kinds: ["NetworkPolicy"],
      verbs: MANAGED_RESOURCE_VERBS,
      reason: "restricts connections to the pods of clusters with `spec.networkPolicy`",
    },
  ],
  reconcile,
};

async function reconcile(context: ReconcileContext): Promise<Partial<ObservedClusterState>> {
  const { networkPolicy: wanted } = context.cluster.spec;
  const location = getClusterLocation(context);
  const isWanted = wanted !== undefined && wanted.enabled !== false;
  const proxies =
    isWanted && (await areProxiesEnabledOrPresent(context))
      ? [buildProxyNetworkPolicy(location, wanted)]
      : [];
  if (proxies.length === 0) await deletePolicy(context, resourceNames.proxy(context.name));
  const gateway =
    isWanted && (await isGatewayEnabledOrRunning(context))
      ? [buildBinlogGatewayNetworkPolicy(location, wanted)]
      : [];
  if (gateway.length === 0) await deletePolicy(context, resourceNames.binlog(context.name));
  if (!isWanted) await deletePolicy(context, resourceNames.networkPolicy(context.name));
  const policies = isWanted
    ? [
        buildInstanceNetworkPolicy(location, wanted, listAllowedNamespaces(context.cluster)),
        ...proxies,
        ...gateway,
      ]
    : [];
  return policies.length === 0 ? {} : appendNameConflicts(context, await context.applier.applyAll(policies));
}

async function isGatewayEnabledOrRunning(context: ReconcileContext): Promise<boolean> {
  const { cluster, kube, name, namespace } = context;
  if (hasBinlogService(cluster.spec)) return true;
  const labels = buildBinlogGatewaySelector(name);
  return (await kube.list({ apiVersion: "v1", kind: "Pod", namespace, labels })).length > 0;
}

async function deletePolicy(context: ReconcileContext, name: string): Promise<void> {
  const ref = { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", name };
  if (mayOwnObject(context, ref)) await deleteOwnedObject(context, ref);
}
