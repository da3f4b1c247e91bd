import { expect, test } from "vitest";
import { JDBC_TLS } from "../cluster/jdbc";
import { NODE_TLS } from "../cluster/nodeUrl";
import { valueOf } from "../cluster/secrets";
import { PlayedCluster } from "../../testkit/controller/playedCluster";
import { followed, followedJdbc, ledTo, uriOf } from "./addresses";
import type { Secret } from "../../kube/objects";

const HOST = "shop.retail.svc.cluster.local";
const PRIMARY = "shop-primary.retail.svc.cluster.local";
const PLACE = `${HOST}:3306`;
const login = { username: "app", password: "new", database: "app" };

test.each([
  ["replaces the password", `mysql://app:old@${PLACE}/app`, `mysql://app:new@${PLACE}/app`],
  [
    "keeps added parameters",
    `mysql://app:old@${PLACE}/app?ssl-mode=REQUIRED`,
    `mysql://app:new@${PLACE}/app?ssl-mode=REQUIRED`,
  ],
  ["replaces the user name and database", `mysql://web:new@${PLACE}/web`, `mysql://app:new@${PLACE}/app`],
  ["keeps an equivalent encoding", `mysql://app:n%65w@${PLACE}/app`, `mysql://app:n%65w@${PLACE}/app`],
  ["ignores a URI without a login", `mysql://${PLACE}/app`, `mysql://${PLACE}/app`],
  ["ignores text that is not a URL", "ask the DBA", "ask the DBA"],
])("updateUriLogin %s", (_, before, after) => expect(followed(before, login)).toBe(after));

test.each([
  [`mysql://app:old@${PLACE}/app?ssl-mode=REQUIRED`, `mysql://app:old@${HOST}:13306/app?ssl-mode=REQUIRED`],
  [`mysql://app:old@${PRIMARY}:3306/app`, `mysql://app:old@${HOST}:13306/app`],
  [`jdbc:mysql://${PRIMARY}:3306/app?sslMode=VERIFY_CA`, `jdbc:mysql://${HOST}:13306/app?sslMode=VERIFY_CA`],
  ["mysql://app:old@db.example.com:3306/app", "mysql://app:old@db.example.com:3306/app"],
  ["ask the DBA", "ask the DBA"],
])("updates the host and port only if the URL points to the cluster: %s", (before, after) =>
  expect(ledTo(before, { host: HOST, port: 13_306, own: [HOST, PRIMARY] })).toBe(after),
);

test.each([
  [
    "adds no password to a URL without one",
    `jdbc:mysql://${PLACE}/app?sslMode=VERIFY_CA`,
    `jdbc:mysql://${PLACE}/app?sslMode=VERIFY_CA`,
  ],
  [
    "replaces the database",
    `jdbc:mysql://${PLACE}/web?sslMode=VERIFY_CA`,
    `jdbc:mysql://${PLACE}/app?sslMode=VERIFY_CA`,
  ],
  [
    "replaces the password property",
    `jdbc:mysql://${PLACE}/app?user=app&password=old`,
    `jdbc:mysql://${PLACE}/app?user=app&password=new`,
  ],
  ["ignores the URL of another driver", "jdbc:mariadb:failover", "jdbc:mariadb:failover"],
])("updateJdbcUrlLogin %s", (_, before, after) => expect(followedJdbc(before, login)).toBe(after));

test("passwords with special characters round-trip through the URI", () => {
  for (const password of ["a@b:c/d?e#f", "100%", "tab\tand line\n", "日本"]) {
    const uri = uriOf({ ...login, password }, PLACE);
    expect(decodeURIComponent(new URL(uri).password)).toBe(password);
    expect(followed(uri, { ...login, password })).toBe(uri);
  }
});

const encoded = (text: string) => Buffer.from(text).toString("base64");

test("a password change in the app Secret updates its URLs, unless the Secret is user-managed", async () => {
  const w = new PlayedCluster();
  await w.ready();
  const read = (key: string) => valueOf(w.kube.find<Secret>("Secret retail/shop-app"), key);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  await w.kube.patch(ref, { data: { password: encoded("secret1\n") } });
  await w.run();
  expect(read("uri")).toBe(`mysql://app:secret1%0A@${PLACE}/app`);
  expect(read("jdbc-url")).toBe(`jdbc:mysql://${PLACE}/app?${JDBC_TLS.checked}`);
  expect(read("node-url")).toBe(`mysql://app:secret1%0A@${PLACE}/app?${NODE_TLS}`);
  await w.kube.patch(ref, { metadata: { labels: null }, data: { password: encoded("mine") } });
  await w.run();
  expect(read("uri")).toBe(`mysql://app:secret1%0A@${PLACE}/app`);
});

test("adds node-url to a Secret from an earlier release, unless its uri was customised", async () => {
  const w = new PlayedCluster();
  await w.ready();
  const read = (key: string) => valueOf(w.kube.find<Secret>("Secret retail/shop-app"), key);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  const own = `mysql://app:x@${PLACE}/app?charset=utf8mb4`;
  await w.kube.patch(ref, { data: { "node-url": null, password: encoded("x"), uri: encoded(own) } });
  await w.run();
  expect([read("uri"), read("node-url")]).toEqual([own, ""]);
  await w.kube.patch(ref, { data: { uri: encoded(`mysql://app:x@${PLACE}/app`) } });
  await w.run();
  expect(read("node-url")).toBe(`mysql://app:x@${PLACE}/app?${NODE_TLS}`);
});

const KEYS = ["host", "uri", "node-url", "jdbc-url"];

/** Returns the distinct hosts in the app Secret. */
const hostsIn = (w: PlayedCluster) => {
  const secret = w.kube.find<Secret>("Secret retail/shop-app");
  const hosts = KEYS.map((key) => /shop[\w-]*\.retail\.svc\.cluster\.local/.exec(valueOf(secret, key))?.[0]);
  return [...new Set(hosts)];
};

test("the app Secret names the main Service, replacing the primary Service that earlier releases used", async () => {
  const w = new PlayedCluster();
  await w.ready();
  expect(hostsIn(w)).toEqual([HOST]);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  const data = KEYS.map((key) => {
    const value = valueOf(w.kube.find<Secret>("Secret retail/shop-app"), key);
    return [key, encoded(value.replace(HOST, PRIMARY))];
  });
  await w.kube.patch(ref, { data: Object.fromEntries(data) });
  expect(hostsIn(w)).toEqual([PRIMARY]);
  await w.run();
  expect(hostsIn(w)).toEqual([HOST]);
});

test("the app Secret names the primary Service if an unrelated Service has the cluster's name", async () => {
  const w = new PlayedCluster();
  w.kube.put({ apiVersion: "v1", kind: "Service", metadata: { name: "shop", namespace: "retail" } });
  await w.ready();
  expect(hostsIn(w)).toEqual([PRIMARY]);
});
