/** The address of the proxy port that splits reads from writes, and its keys in the applications' Secrets. */
import { resourceNames } from "../../../api/kinds/names";
import { EXTRA_PROXY_PORTS, PROXY_PORTS } from "../../../api/wire/proxy";
import { buildApplicationHosts } from "../../core/cluster/applicationHost";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import type { ControllerSettings } from "../../core/cluster/settings";

export interface SplitAddress {
  readonly host: string;
  readonly port: number;
}

/** Returns undefined if the cluster has no proxy with such a port. */
export function findSplitAddress(
  { metadata: { name, namespace = "" }, spec }: DefaultedCluster,
  settings: Pick<ControllerSettings, "clusterDomain">,
  applicationHost: string,
): SplitAddress | undefined {
  if (!EXTRA_PROXY_PORTS[spec.proxy?.type ?? "none"].includes("split")) return undefined;
  // The fallback application host, `<c>-primary`, bypasses the proxy.
  const isProxied = applicationHost === buildApplicationHosts(name, namespace, settings).main;
  const proxyHost = `${resourceNames.proxy(name)}.${namespace}.svc.${settings.clusterDomain}`;
  return { host: isProxied ? applicationHost : proxyHost, port: PROXY_PORTS.split };
}

const ADDRESS_KEYS = ["host", "port", "uri", "node-url", "jdbc-url", "go-dsn", "python-url", "php-dsn"];

/** Takes a Secret's values as built for the split address, and returns those that contain it, as `split-*`. */
export const toSplitSecretValues = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(values)
      .filter(([key]) => ADDRESS_KEYS.includes(key))
      .map(([key, value]) => [`split-${key}`, value]),
  );
