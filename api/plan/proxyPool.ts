/** Divides a member's connections between the pods of a pooling proxy (docs/adr/0061). Pure. */
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import type { ClusterIntent } from "../wire/intent";

export const DEFAULT_PROXY_INSTANCES = 2;

export const buildProxyPoolIntent = ({ proxy }: MySQLClusterSpec): Pick<ClusterIntent, "poolingProxies"> =>
  proxy?.type === "proxysql" ? { poolingProxies: proxy.instances ?? DEFAULT_PROXY_INSTANCES } : {};

/**
 * Returns the number of connections that one proxy pod may use on this member. One share is left for direct
 * clients and for the extra pod of a rollout. The per-account limit counts too, because all clients may use
 * the same account.
 */
export function computeProxyPoolSize({
  poolingProxies,
  onlineConfig,
}: Pick<ClusterIntent, "poolingProxies" | "onlineConfig">): number | undefined {
  if (poolingProxies === undefined) return undefined;
  const limits = [onlineConfig["max_connections"], onlineConfig["max_user_connections"]]
    .map(Number)
    .filter((limit) => limit > 0);
  if (limits.length === 0) return undefined;
  return Math.max(1, Math.floor(Math.min(...limits) / (poolingProxies + 1)));
}
