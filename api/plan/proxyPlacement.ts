/** What a spec requests of the proxies' placement (docs/adr/0089). Pure. */
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { hasProxy } from "./services";

export const hasPerNodeProxies = (spec: MySQLClusterSpec): boolean =>
  hasProxy(spec) && spec.proxy?.placement === "perNode";

/** Unlike `PreferSameNode`, the policy `Local` drops the traffic of a node that has no ready proxy. */
export const requestsLocalProxyTraffic = ({ proxy }: MySQLClusterSpec): boolean =>
  proxy?.service?.internalTrafficPolicy === "Local";
