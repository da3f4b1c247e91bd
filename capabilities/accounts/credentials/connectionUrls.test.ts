import { expect, test } from "vitest";
import { JDBC_TLS_PARAMETERS } from "../connection/jdbc";
import { MYSQL2_TLS_PARAMETER } from "../connection/nodeUrl";
import { decodeSecretValue } from "../../core/cluster/secrets/secrets";
import { ClusterTestHarness } from "../../../test/kit/controller/clusterHarness";
import { updateUriLogin, updateJdbcUrlLogin, updateUrlHost, buildMysqlUri } from "./connectionUrls";
import type { Secret } from "../../../lib/kube/objects";

const HOST = "shop.retail.svc.cluster.local";
const PRIMARY = "shop-primary.retail.svc.cluster.local";
const HOST_AND_PORT = `${HOST}:3306`;
const login = { username: "app", password: "new", database: "app" };

test.each([
  ["replaces the password", `mysql://app:old@${HOST_AND_PORT}/app`, `mysql://app:new@${HOST_AND_PORT}/app`],
  [
    "keeps added parameters",
    `mysql://app:old@${HOST_AND_PORT}/app?ssl-mode=REQUIRED`,
    `mysql://app:new@${HOST_AND_PORT}/app?ssl-mode=REQUIRED`,
  ],
  [
    "replaces the user name and database",
    `mysql://web:new@${HOST_AND_PORT}/web`,
    `mysql://app:new@${HOST_AND_PORT}/app`,
  ],
  [
    "keeps an equivalent encoding",
    `mysql://app:n%65w@${HOST_AND_PORT}/app`,
    `mysql://app:n%65w@${HOST_AND_PORT}/app`,
  ],
  ["ignores a URI without a login", `mysql://${HOST_AND_PORT}/app`, `mysql://${HOST_AND_PORT}/app`],
  ["ignores text that is not a URL", "ask the DBA", "ask the DBA"],
])("updateUriLogin %s", (_, before, after) => expect(updateUriLogin(before, login)).toBe(after));

test.each([
  [
    `mysql://app:old@${HOST_AND_PORT}/app?ssl-mode=REQUIRED`,
    `mysql://app:old@${HOST}:13306/app?ssl-mode=REQUIRED`,
  ],
  [`mysql://app:old@${PRIMARY}:3306/app`, `mysql://app:old@${HOST}:13306/app`],
  [`jdbc:mysql://${PRIMARY}:3306/app?sslMode=VERIFY_CA`, `jdbc:mysql://${HOST}:13306/app?sslMode=VERIFY_CA`],
  ["mysql://app:old@db.example.com:3306/app", "mysql://app:old@db.example.com:3306/app"],
  ["ask the DBA", "ask the DBA"],
])("updates the host and port only if the URL points to the cluster: %s", (before, after) =>
  expect(updateUrlHost(before, { host: HOST, port: 13_306, clusterHosts: [HOST, PRIMARY] })).toBe(after),
);

test.each([
  [
    "adds no password to a URL without one",
    `jdbc:mysql://${HOST_AND_PORT}/app?sslMode=VERIFY_CA`,
    `jdbc:mysql://${HOST_AND_PORT}/app?sslMode=VERIFY_CA`,
  ],
  [
    "replaces the database",
    `jdbc:mysql://${HOST_AND_PORT}/web?sslMode=VERIFY_CA`,
    `jdbc:mysql://${HOST_AND_PORT}/app?sslMode=VERIFY_CA`,
  ],
  [
    "replaces the password property",
    `jdbc:mysql://${HOST_AND_PORT}/app?user=app&password=old`,
    `jdbc:mysql://${HOST_AND_PORT}/app?user=app&password=new`,
  ],
  ["ignores the URL of another driver", "jdbc:mariadb:failover", "jdbc:mariadb:failover"],
])("updateJdbcUrlLogin %s", (_, before, after) => expect(updateJdbcUrlLogin(before, login)).toBe(after));

test("passwords with special characters round-trip through the URI", () => {
  for (const password of ["a@b:c/d?e#f", "100%", "tab\tand line\n", "日本"]) {
    const uri = buildMysqlUri({ ...login, password }, HOST_AND_PORT);
    expect(decodeURIComponent(new URL(uri).password)).toBe(password);
    expect(updateUriLogin(uri, { ...login, password })).toBe(uri);
  }
});

const encodeBase64 = (text: string) => Buffer.from(text).toString("base64");

test("a password change in the app Secret updates its URLs, unless the Secret is user-managed", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const read = (key: string) => decodeSecretValue(harness.kube.find<Secret>("Secret retail/shop-app"), key);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  await harness.kube.patch(ref, { data: { password: encodeBase64("secret1\n") } });
  await harness.reconcile();
  expect(read("uri")).toBe(`mysql://app:secret1%0A@${HOST_AND_PORT}/app`);
  expect(read("jdbc-url")).toBe(`jdbc:mysql://${HOST_AND_PORT}/app?${JDBC_TLS_PARAMETERS.checked}`);
  expect(read("node-url")).toBe(`mysql://app:secret1%0A@${HOST_AND_PORT}/app?${MYSQL2_TLS_PARAMETER}`);
  await harness.kube.patch(ref, { metadata: { labels: null }, data: { password: encodeBase64("mine") } });
  await harness.reconcile();
  expect(read("uri")).toBe(`mysql://app:secret1%0A@${HOST_AND_PORT}/app`);
});

test("adds node-url to a Secret from an earlier release, unless its uri was customised", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  const read = (key: string) => decodeSecretValue(harness.kube.find<Secret>("Secret retail/shop-app"), key);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  const own = `mysql://app:x@${HOST_AND_PORT}/app?charset=utf8mb4`;
  await harness.kube.patch(ref, {
    data: { "node-url": null, password: encodeBase64("x"), uri: encodeBase64(own) },
  });
  await harness.reconcile();
  expect([read("uri"), read("node-url")]).toEqual([own, ""]);
  await harness.kube.patch(ref, { data: { uri: encodeBase64(`mysql://app:x@${HOST_AND_PORT}/app`) } });
  await harness.reconcile();
  expect(read("node-url")).toBe(`mysql://app:x@${HOST_AND_PORT}/app?${MYSQL2_TLS_PARAMETER}`);
});

const KEYS = ["host", "uri", "node-url", "jdbc-url"];

const readSecretHosts = (harness: ClusterTestHarness) => {
  const secret = harness.kube.find<Secret>("Secret retail/shop-app");
  const hosts = KEYS.map(
    (key) => /shop[\w-]*\.retail\.svc\.cluster\.local/.exec(decodeSecretValue(secret, key))?.[0],
  );
  return [...new Set(hosts)];
};

test("the app Secret names the main Service, replacing the primary Service that earlier releases used", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster();
  expect(readSecretHosts(harness)).toEqual([HOST]);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  const data = KEYS.map((key) => {
    const value = decodeSecretValue(harness.kube.find<Secret>("Secret retail/shop-app"), key);
    return [key, encodeBase64(value.replace(HOST, PRIMARY))];
  });
  await harness.kube.patch(ref, { data: Object.fromEntries(data) });
  expect(readSecretHosts(harness)).toEqual([PRIMARY]);
  await harness.reconcile();
  expect(readSecretHosts(harness)).toEqual([HOST]);
});

test("the app Secret names the primary Service if an unrelated Service has the cluster's name", async () => {
  const harness = new ClusterTestHarness();
  harness.kube.putAt("Service retail/shop");
  await harness.createReadyCluster();
  expect(readSecretHosts(harness)).toEqual([PRIMARY]);
});
