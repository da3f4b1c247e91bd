import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import type { Secret } from "../../../lib/kube/objects";
import { AccountsTestHarness } from "../../kit/controller/accountsHarness";
import { ClusterTestHarness } from "../../kit/controller/clusterHarness";
import { decodeSecretValue } from "../../../capabilities/core/cluster/secrets/secrets";

const HOST = "shop.retail.svc.cluster.local";
const ROUTER: MySQLClusterSpec = { proxy: { type: "router" } };

function readAppSecret({ kube }: ClusterTestHarness): Record<string, string> {
  const secret = kube.find<Secret>("Secret retail/shop-app");
  return Object.fromEntries(
    Object.keys(secret?.data ?? {}).map((key) => [key, decodeSecretValue(secret, key)]),
  );
}

test.each(["router", "proxysql"] as const)(
  "the app Secret names port 3308 only while %s runs",
  async (type) => {
    const harness = new ClusterTestHarness();
    await harness.createReadyCluster();
    const before = readAppSecret(harness);
    harness.applySpec({ proxy: { type } });
    await harness.reconcile();
    expect(readAppSecret(harness)).toEqual({
      ...before,
      "split-host": HOST,
      "split-port": "3308",
      "split-uri": before["uri"]?.replace(":3306", ":3308"),
      "split-node-url": before["node-url"]?.replace(":3306", ":3308"),
      "split-jdbc-url": before["jdbc-url"]?.replace(":3306", ":3308"),
    });
    harness.applySpec({ proxy: { type: "haproxy" } });
    await harness.reconcile();
    expect(readAppSecret(harness)).toEqual(before);
  },
);

test("the split URLs follow the password, and avoid an unrelated Service with the cluster's name", async () => {
  const harness = new ClusterTestHarness();
  harness.kube.putAt("Service retail/shop");
  await harness.createReadyCluster(ROUTER);
  const ref = { apiVersion: "v1", kind: "Secret", namespace: "retail", name: "shop-app" };
  await harness.kube.patch(ref, { data: { password: btoa("new") } });
  await harness.reconcile();
  expect(readAppSecret(harness)["split-uri"]).toBe(
    "mysql://app:new@shop-proxy.retail.svc.cluster.local:3308/app",
  );
});

test("a MySQLUser's Secret has each connection string for port 3308 while the cluster has that port", async () => {
  const harness = new AccountsTestHarness();
  const { clusterRegistry } = harness.controller;
  harness.applyUser("api", {});
  await harness.reconcile();
  const before = harness.readSecret("api-mysql");
  const access = clusterRegistry.get("retail/shop")!;
  clusterRegistry.update("retail/shop", { ...access, splitAddress: { host: HOST, port: 3308 } });
  await harness.reconcile();
  const after = harness.readSecret("api-mysql");
  expect(after).toMatchObject(before);
  for (const key of ["host", "port", "uri", "node-url", "jdbc-url", "go-dsn", "python-url", "php-dsn"])
    expect(after[`split-${key}`]).toBe(before[key]?.replace(/\b3306\b/, "3308"));
  clusterRegistry.update("retail/shop", access);
  await harness.reconcile();
  expect(harness.readSecret("api-mysql")).toEqual(before);
});
