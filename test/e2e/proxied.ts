/** Helpers for tests that run proxies in front of the shared cluster. */
import { names } from "../../api/kinds/names";
import { kubectlJson } from "../../sandbox/kube";
import { readCluster, serviceIp } from "../../testkit/cluster/read";
import { waitFor } from "../../testkit/waits";
import { NAMESPACE, SHOP } from "./shop";

export const PROXY = names.proxy(SHOP.name);

interface Front {
  readonly spec: { readonly externalName: string };
}

/** Returns the Service that the cluster's main Service name resolves to. */
const front = async (): Promise<string> =>
  (await kubectlJson<Front>(["-n", NAMESPACE, "get", "service", SHOP.name])).spec.externalName.split(
    ".",
  )[0] ?? "";

export async function awaitFront(wanted: string): Promise<void> {
  await waitFor(
    `Service ${SHOP.name} to point to ${wanted}`,
    { deadlineMs: 240_000, everyMs: 1_000 },
    async () => {
      const found = await front();
      const { conditions, proxy } = (await readCluster(SHOP))?.status ?? {};
      return found === wanted ? { value: undefined } : JSON.stringify({ found, proxy, conditions });
    },
  );
}

export async function awaitProxies(ready: number): Promise<void> {
  await waitFor(`${ready} proxies`, { deadlineMs: 240_000, everyMs: 1_000 }, async () => {
    const { proxy } = (await readCluster(SHOP))?.status ?? {};
    return proxy?.ready === ready ? { value: undefined } : JSON.stringify(proxy);
  });
}

/** Returns writer options that use the proxy while it exists and the primary otherwise, as DNS would. */
export const through = async () => ({
  hosts: [await serviceIp(NAMESPACE, PROXY), await serviceIp(NAMESPACE, names.primaryService(SHOP.name))],
});
