/**
 * Checks whether a cluster has proxies. Disabled proxies and their Services remain for a while, because
 * clients may still be using their address.
 */
import type { V1Deployment } from "@kubernetes/client-node";
import { names } from "../../api/kinds/names";
import { hasProxy } from "../../api/plan/services";
import type { Built, KubeObject } from "../../kube/objects";
import type { Context } from "./context";
import { readOwn } from "./ownObject";

export type ProxyDeployment = Built<V1Deployment>;

export const proxiesRef = (c: string) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  name: names.proxy(c),
});

export const readProxies = (context: Context): Promise<ProxyDeployment | undefined> =>
  readOwn<ProxyDeployment>(context, proxiesRef(context.name));

export const areThere = async (context: Context): Promise<boolean> =>
  hasProxy(context.cluster.spec) || (await readProxies(context)) !== undefined;

interface Front extends KubeObject {
  readonly spec?: { readonly externalName?: string };
}

/** Checks where Service `<c>` currently points. */
export async function frontLeadsToProxies(context: Context): Promise<boolean> {
  const { name } = context;
  const ref = { apiVersion: "v1", kind: "Service", name: names.service(name) };
  const front = await readOwn<Front>(context, ref);
  return front?.spec?.externalName?.startsWith(`${names.proxy(name)}.`) === true;
}
