import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatProblem, formatWarnings } from "../../api/kinds/problem";
import { validateProxy } from "./proxy";
import { shop } from "./sample";
import { validateServices } from "./services";
import { reviewChange } from "./validate";

const changed = (before: MySQLClusterSpec, after: MySQLClusterSpec): string[] =>
  formatWarnings(reviewChange(shop(after), shop(before)));
const haproxy: MySQLClusterSpec = { proxy: { type: "haproxy" } };

test("enabling a proxy describes the new route and warns about client addresses", () => {
  expect(changed({}, haproxy)).toEqual([
    "plan: online: proxy.type default -> haproxy",
    "plan: proxy: shop leads to shop-proxy as soon as one takes connections",
    "advice: MySQL sees the proxies' addresses: accounts limited to other hosts are refused.",
    "plan: service: shop-proxy is made",
  ]);
});

test("disabling a proxy reroutes clients before it removes the pods", () => {
  expect(changed(haproxy, { proxy: { type: "none" } })).toContain(
    "plan: proxy: shop leads to the primary at once; the proxies go two minutes later",
  );
});

test("changing the proxy type replaces the proxy pods", () => {
  expect(changed(haproxy, { proxy: { type: "router" } })).toEqual([
    "plan: online: proxy.type haproxy -> router",
    "plan: proxy: others take the place of shop-proxy's pods, one by one",
  ]);
});

test("warns about the accounts that ProxySQL accepts, and rejects health check settings", () => {
  expect(changed(haproxy, { proxy: { type: "proxysql" } })).toContain(
    "advice: ProxySQL lets in MySQLUsers, the account in Secret shop-app, and nobody else: others connect to shop-primary.",
  );
  const next = shop({ proxy: { type: "proxysql", check: { fall: 2 } } });
  expect(validateProxy({ next, facts: {} }).map(formatProblem)).toEqual([
    'spec.proxy.check: means nothing to ProxySQL; got {"fall":2}. Remove it: ProxySQL follows the agents alone.',
  ]);
});

test("other proxy changes do not restart MySQL", () => {
  expect(changed(haproxy, { proxy: { type: "haproxy", maxConnections: 100 } })).toEqual([
    "plan: online: proxy.maxConnections default -> 100",
  ]);
});

test("rejects a primary port that the proxy already uses", () => {
  const next = shop({ ...haproxy, services: { primary: { port: 3307 } } });
  expect(validateServices({ next, facts: {} }).map(formatProblem)).toEqual([
    "spec.services.primary.port: taken on the proxy's Service; got 3307. Choose another.",
  ]);
});
