import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../api/kinds/mysqlcluster";
import { formatValidationProblem, formatAdmissionWarnings } from "../../api/kinds/problem";
import type { AdmissionReader } from "../common/reader";
import { readUsersWithHosts, validateProxy } from "./proxy";
import { buildShopCluster } from "../../test/samples/webhookCluster";
import { validateServices } from "./services";
import { reviewClusterChange } from "./validate";

const changed = (before: MySQLClusterSpec, after: MySQLClusterSpec): string[] =>
  formatAdmissionWarnings(reviewClusterChange(buildShopCluster(after), buildShopCluster(before)));
const haproxy: MySQLClusterSpec = { proxy: { type: "haproxy" } };

test("enabling a proxy describes the new route and warns about client addresses", () => {
  expect(changed({}, haproxy)).toEqual([
    "plan: online: proxy.type default -> haproxy",
    "plan: proxy: Service shop routes to shop-proxy as soon as a proxy pod is ready",
    "advice: MySQL sees the proxy's address, so accounts made with SQL for specific hosts cannot log in through it.",
    "plan: service: shop-proxy is created",
  ]);
});

test("rejects a new proxy while a MySQLUser admits only some hosts, but no other change", async () => {
  const next = buildShopCluster(haproxy);
  const users = [["%"], ["10.1.%"]].map((hosts, i) => ({
    metadata: { name: `api-${i}`, namespace: next.metadata.namespace },
    spec: { cluster: "shop", hosts },
  }));
  const reader = { list: async () => users } as unknown as AdmissionReader;
  const review = async (before: MySQLClusterSpec) =>
    validateProxy({ next, facts: await readUsersWithHosts(next, buildShopCluster(before), reader) });
  expect((await review({})).map(formatValidationProblem)).toEqual([
    `spec.proxy.type: would hide the clients' addresses from spec.hosts of MySQLUser ${next.metadata.namespace}/api-1; got haproxy. Remove those hosts, and set spec.networkPolicy.clients instead.`,
  ]);
  expect(await review({ proxy: { type: "router" } })).toEqual([]);
});

test("disabling a proxy reroutes clients before it removes the pods", () => {
  expect(changed(haproxy, { proxy: { type: "none" } })).toContain(
    "plan: proxy: Service shop routes to the primary immediately; the proxy pods are deleted two minutes later",
  );
});

test("changing the proxy type replaces the proxy pods", () => {
  expect(changed(haproxy, { proxy: { type: "router" } })).toEqual([
    "advice: only port 3308 splits reads from writes. Its address is in the split-* keys of Secret shop-app.",
    "advice: ports 3306 (primary) and 3307 (replicas) are served by HAProxy and bypass MySQL Router.",
    "plan: online: proxy.type haproxy -> router",
    "plan: proxy: the pods of shop-proxy are replaced one at a time",
  ]);
});

test("warns about the accounts that ProxySQL accepts, and rejects health check settings", () => {
  expect(changed(haproxy, { proxy: { type: "proxysql" } })).toContain(
    "advice: ProxySQL accepts only MySQLUsers and the account in Secret shop-app. Other accounts must use shop-primary.",
  );
  const next = buildShopCluster({ proxy: { type: "proxysql", check: { fall: 2 } } });
  expect(validateProxy({ next, facts: {} }).map(formatValidationProblem)).toEqual([
    'spec.proxy.check: is not used by ProxySQL; got {"fall":2}. Remove it, because ProxySQL gets member health from the agents.',
  ]);
});

test("other proxy changes do not restart MySQL", () => {
  expect(changed(haproxy, { proxy: { type: "haproxy", maxConnections: 100 } })).toEqual([
    "plan: online: proxy.maxConnections default -> 100",
  ]);
});

test("rejects a primary port that the proxy already uses", () => {
  const next = buildShopCluster({ ...haproxy, services: { primary: { port: 3307 } } });
  expect(validateServices({ next, facts: {} }).map(formatValidationProblem)).toEqual([
    "spec.services.primary.port: is already in use on the proxy's Service; got 3307. Choose a different value.",
  ]);
});
