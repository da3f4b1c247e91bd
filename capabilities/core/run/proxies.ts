/**
 * Checks whether a cluster has proxies. Disabled proxies and their Services remain for a while, because
 * clients may still be using their address.
 */
import type { V1Deployment } from "@kubernetes/client-node";
import { resourceNames } from "../../../api/kinds/names";
import { hasProxy } from "../../../api/plan/services";
import type { TypedKubeObject, KubeObject } from "../../../lib/kube/objects";
import type { ReconcileContext } from "./context";
import { readOwnedObject } from "./ownedObject";

export type ProxyDeployment = TypedKubeObject<V1Deployment>;

export const getProxyDeploymentRef = (clusterName: string) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  name: resourceNames.proxy(clusterName),
});

export const readProxyDeployment = (context: ReconcileContext): Promise<ProxyDeployment | undefined> =>
  readOwnedObject<ProxyDeployment>(context, getProxyDeploymentRef(context.name));

export const areProxiesEnabledOrPresent = async (context: ReconcileContext): Promise<boolean> =>
  hasProxy(context.cluster.spec) || (await readProxyDeployment(context)) !== undefined;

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
