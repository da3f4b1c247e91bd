/** Helpers for tests that run proxies in front of the shared cluster. */
import { resourceNames } from "../../../api/kinds/names";
import { kubectlJson } from "../../../sandbox/kube";
import { readCluster, readServiceIp } from "../../kit/cluster/read";
import { waitFor } from "../../kit/waits";
import { E2E_NAMESPACE, SHOP_CLUSTER } from "./sharedCluster";

export const SHOP_PROXY_NAME = resourceNames.proxy(SHOP_CLUSTER.name);

interface ExternalNameService {
  readonly spec: { readonly externalName: string };
}

/** Returns the Service that the cluster's main Service name resolves to. */
const readServiceTarget = async (): Promise<string> =>
  (
    await kubectlJson<ExternalNameService>(["-n", E2E_NAMESPACE, "get", "service", SHOP_CLUSTER.name])
  ).spec.externalName.split(".")[0] ?? "";

export async function waitForServiceTarget(expected: string): Promise<void> {
  await waitFor(
    `Service ${SHOP_CLUSTER.name} to point to ${expected}`,
    { deadlineMs: 240_000, intervalMs: 1_000 },
    async () => {
      const found = await readServiceTarget();
      const { conditions, proxy } = (await readCluster(SHOP_CLUSTER))?.status ?? {};
      return found === expected ? { value: undefined } : JSON.stringify({ found, proxy, conditions });
    },
  );
}

export async function waitForReadyProxies(ready: number): Promise<void> {
  await waitFor(`${ready} proxies`, { deadlineMs: 240_000, intervalMs: 1_000 }, async () => {
    const { proxy } = (await readCluster(SHOP_CLUSTER))?.status ?? {};
    return proxy?.ready === ready ? { value: undefined } : JSON.stringify(proxy);
  });
}

/** Returns writer options that use the proxy while it exists and the primary otherwise, as DNS would. */
export const buildProxyWriterOptions = async () => ({
  hosts: [
    await readServiceIp(E2E_NAMESPACE, SHOP_PROXY_NAME),
    await readServiceIp(E2E_NAMESPACE, resourceNames.primaryService(SHOP_CLUSTER.name)),
  ],
});
