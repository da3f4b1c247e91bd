/** The supported proxy types. Each has its own folder. */
import { haproxy } from "./haproxy/pod";
import type { Proxy, ProxyKind } from "./kind";
import { proxysql } from "./proxysql/pod";
import { router } from "./router/pod";

const KINDS: Readonly<Partial<Record<NonNullable<Proxy["type"]>, ProxyKind>>> = { haproxy, router, proxysql };

/** Returns undefined if the cluster has no proxy. */
export const kindOf = ({ type = "none" }: Proxy = {}): ProxyKind | undefined => KINDS[type];
