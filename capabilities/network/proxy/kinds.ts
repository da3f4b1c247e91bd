/** The supported proxy types. Each has its own folder. */
import { haproxyKind } from "./haproxy/pod";
import type { ProxySpec, ProxyKind } from "./kind";
import { proxysqlKind } from "./proxysql/pod";
import { routerKind } from "./router/pod";

const PROXY_KINDS: Readonly<Partial<Record<NonNullable<ProxySpec["type"]>, ProxyKind>>> = {
  haproxy: haproxyKind,
  router: routerKind,
  proxysql: proxysqlKind,
};

/** Returns undefined if the cluster has no proxy. */
export const getProxyKind = ({ type = "none" }: ProxySpec = {}): ProxyKind | undefined => PROXY_KINDS[type];
