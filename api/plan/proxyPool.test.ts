import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";
import { buildProxyPoolIntent, computeProxyPoolSize } from "./proxyPool";

const type = "proxysql";

test.each<[string, MySQLClusterSpec["proxy"], Record<string, string>, number | undefined]>([
  ["is a third of the connections by default", { type }, { max_connections: "100" }, 33],
  ["shrinks with more pods", { type, instances: 4 }, { max_connections: "100" }, 20],
  ["respects the per-account limit", { type }, { max_connections: "100", max_user_connections: "30" }, 10],
  ["ignores a per-account limit of 0", { type }, { max_connections: "90", max_user_connections: "0" }, 30],
  ["is never empty", { type }, { max_connections: "1" }, 1],
  ["is not reported by a witness", { type }, {}, undefined],
  ["is not reported for HAProxy", { type: "haproxy" }, { max_connections: "100" }, undefined],
])("a proxy pod's pool %s", (_, proxy, onlineConfig, size) => {
  expect(computeProxyPoolSize({ ...buildProxyPoolIntent({ proxy }), onlineConfig })).toBe(size);
});
