/** No Secret, status or alias leads to a Service that the cluster does not own. */
import { expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { decodeSecretValue } from "../../../capabilities/core/cluster/secrets/secrets";
import type { KubeObject, Secret } from "../../../lib/kube/objects";
import { AccountsTestHarness } from "../../kit/controller/accountsHarness";
import { ClusterTestHarness } from "../../kit/controller/clusterHarness";

const CDC = { grants: [{ scope: "*.*", preset: "cdc" as const }] };

const buildForeignService = (name: string) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name, namespace: "retail", uid: "foreign", labels: { app: "web" } },
});

function readAppSecret({ kube }: ClusterTestHarness): Record<string, string> {
  const secret = kube.find<Secret>("Secret retail/shop-app");
  return Object.fromEntries(
    Object.keys(secret?.data ?? {}).map((key) => [key, decodeSecretValue(secret, key)]),
  );
}

const readAlias = ({ kube }: ClusterTestHarness) =>
  kube.find<KubeObject & { spec?: { externalName?: string } }>("Service retail/shop")?.spec?.externalName;

const listPublished = (harness: ClusterTestHarness) => ({
  secret: readAppSecret(harness),
  endpoints: harness.cluster().status?.endpoints,
  alias: readAlias(harness),
});

test.each<[string[], MySQLClusterSpec]>([
  [["shop"], {}],
  [["shop-primary"], {}],
  [["shop-replicas"], {}],
  [["shop-binlog"], { services: { binlog: {} } }],
  [["shop", "shop-proxy"], { proxy: { type: "router" } }],
])("the app Secret and the status do not name %j while something else has that name", async (names, spec) => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster(spec);
  const before = listPublished(harness);
  for (const name of names) harness.kube.put(buildForeignService(name));
  await harness.reconcile();
  for (const name of names)
    expect(JSON.stringify(listPublished(harness))).not.toContain(`${name}.retail.svc`);
  const readVersion = () => harness.kube.find<Secret>("Secret retail/shop-app")?.metadata.resourceVersion;
  const version = readVersion();
  await harness.reconcile();
  expect(readVersion()).toBe(version);
  for (const name of names) harness.kube.objects.delete(`Service retail/${name}`);
  // The harness has no watch, so the applier has to forget what it has applied.
  harness.nowMs += 30_000;
  await harness.reconcile();
  expect(listPublished(harness)).toEqual(before);
});

test("a new cluster publishes nothing that leads to a foreign primary Service", async () => {
  const harness = new ClusterTestHarness();
  harness.kube.put(buildForeignService("shop-primary"));
  await harness.createCluster({});
  expect(readAppSecret(harness)["host"]).toBe("shop-primary.name-taken.porpoise.invalid");
  expect(JSON.stringify(listPublished(harness))).not.toMatch(/shop(-primary)?\.retail/);
});

test("the main Service leads to the primary instead of a foreign proxy Service", async () => {
  const harness = new ClusterTestHarness();
  await harness.createReadyCluster({ proxy: { type: "haproxy" } });
  harness.kube.update(harness.kube.find<KubeObject>("Deployment retail/shop-proxy")!, {
    status: { readyReplicas: 2, availableReplicas: 2 },
  });
  await harness.reconcile();
  expect(readAlias(harness)).toBe("shop-proxy.retail.svc.cluster.local");
  harness.kube.put(buildForeignService("shop-proxy"));
  await harness.reconcile();
  expect(readAlias(harness)).toBe("shop-primary.retail.svc.cluster.local");
});

test.each(["before", "after"])(
  "a cdc user is pending while the gateway's name, taken %s its Secret was written, is not free",
  async (when) => {
    const harness = new AccountsTestHarness();
    harness.applyUser("cdc", CDC);
    if (when === "after") await harness.reconcile();
    harness.kube.put(buildForeignService("shop-binlog"));
    await harness.reconcile();
    const { password, ...withheld } = harness.readSecret("cdc-mysql");
    expect(JSON.stringify(withheld)).not.toContain("shop-binlog.retail");
    expect(harness.find("MySQLUser retail/cdc").status).toMatchObject({
      phase: "Pending",
      conditions: expect.arrayContaining([
        expect.objectContaining({
          type: "Stalled",
          status: "True",
          reason: "NameTaken",
          message:
            "Service retail/shop-binlog does not belong to the cluster. To keep clients away from it, Secret cdc-mysql contains the placeholder shop-binlog.name-taken.porpoise.invalid instead of its address. Delete that Service, or set spec.binlogAccess: direct.",
        }),
      ]),
    });
    harness.kube.objects.delete("Service retail/shop-binlog");
    await harness.reconcile();
    expect(harness.readSecret("cdc-mysql")).toMatchObject({
      host: "shop-binlog.retail.svc.cluster.local",
      password,
    });
    expect(harness.find("MySQLUser retail/cdc").status?.phase).toBe("Ready");
  },
);

test("binlogAccess: direct ends the wait for the gateway's name", async () => {
  const harness = new AccountsTestHarness();
  harness.kube.put(buildForeignService("shop-binlog"));
  for (const spec of [CDC, { ...CDC, binlogAccess: "direct" as const }]) {
    harness.applyUser("cdc", spec);
    await harness.reconcile();
  }
  expect(harness.readSecret("cdc-mysql")["host"]).toBe("shop.retail.svc.cluster.local");
  expect(harness.find("MySQLUser retail/cdc").status?.phase).toBe("Ready");
});

test("a user's Secret loses a taken Service's name even while its password is missing", async () => {
  const harness = new AccountsTestHarness();
  const { clusterRegistry } = harness.controller;
  harness.applyUser("api", {});
  await harness.reconcile();
  harness.applyUser("api", { password: { secretName: "missing" } });
  clusterRegistry.update("retail/shop", {
    ...clusterRegistry.get("retail/shop")!,
    takenServices: ["shop-replicas"],
  });
  await harness.reconcile();
  expect(harness.readSecret("api-mysql")).toMatchObject({
    host: "shop.retail.svc.cluster.local",
    "replicas-host": "shop-replicas.name-taken.porpoise.invalid",
  });
});
