/**
 * Checks whether a cluster has proxies. Disabled proxies and their Services remain for a while, because
 * clients may still be using their address.
 */
import type { V1DaemonSet, V1Deployment } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import { hasProxy } from "../../../api/plan/services";
import type { TypedKubeObject, KubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../reconciler/context";
import { readOwnedObject } from "../reconciler/ownedObject";

export type ProxyDeployment = TypedKubeObject<V1Deployment>;
export type ProxyDaemonSet = TypedKubeObject<V1DaemonSet>;
export type ProxyWorkload = ProxyDeployment | ProxyDaemonSet;

export const getProxyDeploymentRef = (clusterName: string) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  name: resourceNames.proxy(clusterName),
});

export const getProxyDaemonSetRef = (clusterName: string) => ({
  ...getProxyDeploymentRef(clusterName),
  kind: "DaemonSet",
});

const readProxyDeployment = (context: ReconcileContext): Promise<ProxyDeployment | undefined> =>
  readOwnedObject<ProxyDeployment>(context, getProxyDeploymentRef(context.name));

export const readProxyDaemonSet = (context: ReconcileContext): Promise<ProxyDaemonSet | undefined> =>
  readOwnedObject<ProxyDaemonSet>(context, getProxyDaemonSetRef(context.name));

/** Both exist while `spec.proxy.placement` changes. */
export interface ProxyWorkloads {
  readonly deployment: ProxyDeployment | undefined;
  readonly daemonSet: ProxyDaemonSet | undefined;
}

export const readProxyWorkloads = async (context: ReconcileContext): Promise<ProxyWorkloads> => ({
  deployment: await readProxyDeployment(context),
  daemonSet: await readProxyDaemonSet(context),
});

export const hasReadyProxy = ({ deployment, daemonSet }: ProxyWorkloads): boolean =>
  (deployment?.status?.readyReplicas ?? 0) > 0 || (daemonSet?.status?.numberReady ?? 0) > 0;

export async function areProxiesEnabledOrPresent(context: ReconcileContext): Promise<boolean> {
  if (hasProxy(context.cluster.spec)) return true;
  const { deployment, daemonSet } = await readProxyWorkloads(context);
  return deployment !== undefined || daemonSet !== undefined;
}

interface MainService extends KubeObject {
  readonly spec?: { readonly externalName?: string };
}

/** Checks where Service `<c>` currently points. */
export async function isMainServiceRoutedToProxies(context: ReconcileContext): Promise<boolean> {
  const { name } = context;
  const ref = { apiVersion: "v1", kind: "Service", name: resourceNames.service(name) };
  const front = await readOwnedObject<MainService>(context, ref);
  return front?.spec?.externalName?.startsWith(`${resourceNames.proxy(name)}.`) === true;
}
