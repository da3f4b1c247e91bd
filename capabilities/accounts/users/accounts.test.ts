/** Tests MySQLUser and MySQLDatabase reconciliation against a fake API server and agent. */
import { beforeEach, describe, expect, test } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import type { Secret } from "../../../lib/kube/objects";
import type { UserResource } from "./resources";
import { chooseTestSize } from "../../../test/kit/variants";

let harness: AccountsTestHarness;

beforeEach(() => {
  harness = new AccountsTestHarness();
});

test("a minimal MySQLUser gets an account, a password and a connection Secret", async () => {
  harness.applyUser("api", { grants: [{ scope: "shop_eu.*", preset: "readWrite" }] });
  await harness.reconcile();
  expect(harness.describeStatus("MySQLUser retail/api")).toBe(
    "Ready: Account api exists in MySQL and matches the spec.",
  );
  const { password, "password-hashes": record, ...values } = harness.readSecret("api-mysql");
  const masked = JSON.parse(JSON.stringify(values).replaceAll(password, "…")) as object;
  expect(masked).toMatchInlineSnapshot(`
    {
      "ca.crt": "CA",
      "database": "shop_eu",
      "go-dsn": "api:…@tcp(shop.retail.svc.cluster.local:3306)/shop_eu?tls=skip-verify&parseTime=true",
      "host": "shop.retail.svc.cluster.local",
      "jdbc-url": "jdbc:mysql://shop.retail.svc.cluster.local:3306/shop_eu?user=api&password=…&sslMode=REQUIRED&trustServerCertificate=true&useSSL=true&permitMysqlScheme=true",
      "node-url": "mysql://api:…@shop.retail.svc.cluster.local:3306/shop_eu?ssl=%7B%22rejectUnauthorized%22%3Afalse%7D",
      "php-dsn": "mysql:host=shop.retail.svc.cluster.local;port=3306;dbname=shop_eu;charset=utf8mb4",
      "port": "3306",
      "provider": "porpoise",
      "python-url": "mysql+pymysql://api:…@shop.retail.svc.cluster.local:3306/shop_eu?charset=utf8mb4&ssl_check_hostname=false",
      "replicas-host": "shop-replicas.retail.svc.cluster.local",
      "type": "mysql",
      "uri": "mysql://api:…@shop.retail.svc.cluster.local:3306/shop_eu",
      "username": "api",
    }
  `);
  expect(matchesPasswordHash(harness.getSentHashes()[0], password)).toBe(true);
  expect(JSON.parse(record)).toMatchObject({ hashes: harness.getSentHashes() });
  expect(harness.find("MySQLUser retail/api").status).toMatchObject({
    name: "api",
    secret: "api-mysql",
    binding: { name: "api-mysql" },
    passwordChangedAt: "2026-11-21T12:00:00Z",
  });
  expect(JSON.stringify(harness.agents.desiredAccounts)).not.toContain(password);
  // The API server would reject any other field in a Secret.
  const fields = Object.keys(harness.kube.find("Secret retail/api-mysql")!).sort();
  expect(fields).toEqual(["apiVersion", "data", "kind", "metadata", "type"]);
});

test("unchanged accounts cause no API requests or agent updates, even after a controller restart", async () => {
  harness.applyUser("api");
  harness.applyDatabase("shop");
  await harness.reconcile(3);
  const [before, sentAccounts] = [harness.kube.calls.length, harness.agents.desiredAccounts];
  await harness.reconcile(3);
  harness.restartController();
  await harness.reconcile(3);
  expect(harness.kube.calls.slice(before)).toEqual([]);
  expect(harness.agents.desiredAccounts).toBe(sentAccounts);
});

describe("a MySQLUser's password", () => {
  const own = (labels: Record<string, string>, data: Record<string, string> = { password: "mine" }): void =>
    harness.kube.put({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "mine", namespace: "retail", labels },
      data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, btoa(value)])),
    });

  test("is read only from a Secret labelled for that MySQLUser", async () => {
    harness.applyUser("api", { password: { secretName: "mine" } });
    const waits =
      "Pending: Waiting for Secret mine with the label porpoise.dev/user=api. Create the Secret, or add the label to allow this MySQLUser to read it.";
    for (const labels of [undefined, {}, { [LABEL.user]: "another" }]) {
      if (labels) own(labels);
      await harness.reconcile();
      expect(harness.describeStatus("MySQLUser retail/api")).toBe(waits);
      expect(harness.agents.desiredAccounts?.users ?? []).toEqual([]);
    }
    own({ [LABEL.user]: "api" }, { other: "x" });
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      'Pending: Key "password" of Secret mine is missing or empty. Store the password there.',
    );
    own({ [LABEL.user]: "api" });
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toContain("Ready");
    expect(matchesPasswordHash(harness.getSentHashes()[0], "mine")).toBe(true);
    expect(harness.readSecret("api-mysql")["uri"]).toContain("api:mine@");
  });

  test("takes effect when edited, and the previous one works for another day", async () => {
    harness.applyUser("api");
    await harness.reconcile();
    const former = harness.readSecret("api-mysql")["password"];
    const edited = harness.kube.find<Secret>("Secret retail/api-mysql")!;
    harness.kube.put({ ...edited, data: { ...edited.data, password: btoa("edited") } });
    await harness.reconcile();
    expect(
      harness
        .getSentHashes()
        .map((hash) => [matchesPasswordHash(hash, "edited"), matchesPasswordHash(hash, former)]),
    ).toEqual([
      [true, false],
      [false, true],
    ]);
    expect(harness.readSecret("api-mysql")["uri"]).toContain("api:edited@");
    harness.now = new Date("2026-11-22T12:00:01Z");
    await harness.reconcile();
    expect(harness.getSentHashes().map((hash) => matchesPasswordHash(hash, "edited"))).toEqual([true]);
  });

  test("works for another day after its Secret is deleted, and an event reports the new one", async () => {
    harness.applyUser("api");
    await harness.reconcile();
    const former = harness.readSecret("api-mysql")["password"];
    const deleted = harness.kube.find<Secret>("Secret retail/api-mysql")!;
    harness.kube.objects.delete("Secret retail/api-mysql");
    harness.controller.onDeleted(deleted);
    await harness.reconcile();
    const { password } = harness.readSecret("api-mysql");
    expect(password).not.toBe(former);
    const listAcceptedPasswords = (): string[] =>
      [password, former].filter((one) =>
        harness.getSentHashes().some((hash) => matchesPasswordHash(hash, one)),
      );
    expect(listAcceptedPasswords()).toEqual([password, former]);
    expect(harness.kube.all("Event")).toMatchObject([
      {
        message:
          "Secret api-mysql was deleted and has been recreated with a new password. The previous password works until 2026-11-22T12:00:00.000Z.",
      },
    ]);
    harness.now = new Date("2026-11-22T12:00:01Z");
    await harness.reconcile();
    expect(listAcceptedPasswords()).toEqual([password]);
  });

  test("works with and without its trailing line break", async () => {
    harness.applyUser("api", { password: { secretName: "mine" } });
    own({ [LABEL.user]: "api" }, { password: "mine\n" });
    await harness.reconcile();
    expect(
      harness
        .getSentHashes()
        .map((hash) => [matchesPasswordHash(hash, "mine\n"), matchesPasswordHash(hash, "mine")]),
    ).toEqual([
      [true, false],
      [false, true],
    ]);
  });

  test("never overwrites an unrelated Secret", async () => {
    harness.kube.putAt("Secret retail/api-mysql");
    harness.applyUser("api");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Secret api-mysql already exists and does not belong to this MySQLUser. Delete or rename one of them.",
    );
    expect(harness.kube.find<Secret>("Secret retail/api-mysql")?.data).toBeUndefined();
  });
});

describe("a MySQLUser or MySQLDatabase", () => {
  test("waits for its cluster to be created", async () => {
    harness.kube.objects.delete("MySQLCluster retail/shop");
    harness.applyUser("api");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for cluster shop, which does not exist.",
    );
  });

  test("waits for a primary", async () => {
    harness.controller.clusterRegistry.update("retail/shop", { caBundle: "CA", host: "shop", port: 3306 });
    harness.applyDatabase("shop");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLDatabase retail/shop")).toBe(
      "Pending: Waiting for cluster shop to have a primary.",
    );
  });

  test("waits while its cluster is paused", async () => {
    harness.kube.put(buildSampleCluster({ paused: true }));
    harness.controller.clusterRegistry.update("retail/shop", { caBundle: "CA", host: "shop", port: 3306 });
    harness.applyUser("api");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for cluster shop to be unpaused.",
    );
  });

  test("stays Ready during a failover unless its spec changes", async () => {
    harness.applyUser("api");
    await harness.reconcile();
    harness.controller.clusterRegistry.update("retail/shop", { caBundle: "CA", host: "shop", port: 3306 });
    const before = harness.kube.calls.length;
    await harness.reconcile();
    expect(harness.kube.calls.slice(before)).toEqual([]);
    const stored = harness.find("MySQLUser retail/api");
    harness.kube.update(stored, { metadata: { generation: 2 } });
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for cluster shop to have a primary.",
    );
  });

  test("waits until the cluster allows its namespace", async () => {
    harness.put("MySQLUser", "api", { cluster: "shop", clusterNamespace: "retail" }, { namespace: "sales" });
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser sales/api")).toContain(
      "retail/shop does not allow namespace sales",
    );
    expect(harness.agents.desiredAccounts?.users).toEqual([]);
    expect(harness.kube.all("Secret")).toEqual([]);
  });

  test("is retried soon if the agent is no longer the leader", async () => {
    harness.agents.accounts = () => Promise.reject(new Error("this member does not lead"));
    harness.applyUser("api");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toContain("Waiting for the agent of shop-0");
    expect(await harness.controller.reconcile("retail/shop")).toEqual({ requeueAfterMs: 5_000 });
  });

  test("fails with MySQL's error message", async () => {
    harness.agents.mysqlErrorsByOwner.set("retail/api", "MySQL: Table 'shop.t' doesn't exist");
    harness.applyUser("api");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Failed: MySQL: Table 'shop.t' doesn't exist",
    );
  });
});

describe("deleting a MySQLUser or MySQLDatabase", () => {
  const deleted = { deletionTimestamp: "2026-11-21T13:00:00Z" };

  test("waits until the account is dropped", async () => {
    harness.applyUser("api", {}, deleted);
    harness.agents.mysqlErrorsByOwner.set("retail/api", "MySQL: the lock is taken");
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe("Deleting: MySQL: the lock is taken");
    harness.agents.mysqlErrorsByOwner.clear();
    await harness.reconcile();
    expect(harness.agents.desiredAccounts?.users[0]?.present).toBe(false);
    expect(harness.find("MySQLUser retail/api")).toBeUndefined();
  });

  test("explains how to skip the drop while MySQL is unavailable", async () => {
    harness.controller.clusterRegistry.update("retail/shop", { caBundle: "CA", host: "shop", port: 3306 });
    harness.applyUser("api", {}, deleted);
    await harness.reconcile();
    expect(harness.describeStatus("MySQLUser retail/api")).toBe(
      "Deleting: Waiting for cluster shop to have a primary. To delete this resource immediately without changing MySQL, set spec.deletionPolicy: retain.",
    );
  });

  test.each<{ what: string; before: () => void }>([
    { what: "there is no cluster", before: () => harness.kube.objects.delete("MySQLCluster retail/shop") },
    {
      what: "the cluster is also being deleted",
      before: () => harness.kube.put(buildSampleCluster({}, deleted)),
    },
    { what: "the cluster never had a primary", before: () => harness.kube.put(buildSampleCluster()) },
  ])("completes immediately if $what", async ({ before }) => {
    before();
    harness.controller.clusterRegistry.update("retail/shop", { caBundle: "CA", host: "shop", port: 3306 });
    harness.applyUser("api", {}, deleted);
    harness.applyDatabase("shop", { deletionPolicy: "delete" }, deleted);
    await harness.reconcile();
    expect([harness.find("MySQLUser retail/api"), harness.find("MySQLDatabase retail/shop")]).toEqual([
      undefined,
      undefined,
    ]);
  });

  test("keeps the account and its Secret with deletionPolicy: retain", async () => {
    harness.applyUser("api", { deletionPolicy: "retain" });
    await harness.reconcile();
    const stored = harness.find("MySQLUser retail/api") as UserResource;
    harness.kube.put({ ...stored, metadata: { ...stored.metadata, ...deleted } });
    await harness.reconcile();
    expect(harness.find("MySQLUser retail/api")).toBeUndefined();
    expect(harness.kube.find("Secret retail/api-mysql")?.metadata.ownerReferences).toEqual([]);
    const { password } = harness.readSecret("api-mysql");
    harness.applyUser("api");
    await harness.reconcile();
    expect(harness.kube.find("Secret retail/api-mysql")?.metadata.ownerReferences).toHaveLength(1);
    expect(harness.readSecret("api-mysql")["password"]).toBe(password);
  });

  test("drops a database only with deletionPolicy: delete", async () => {
    harness.applyDatabase("kept", {}, deleted);
    harness.applyDatabase("dropped", { deletionPolicy: "delete" }, deleted);
    await harness.reconcile();
    expect(harness.agents.desiredAccounts?.databases.map(({ name, present }) => [name, present])).toEqual([
      ["dropped", false],
    ]);
  });
});

test("ensure: absent drops the account and keeps the MySQLUser", async () => {
  harness.applyUser("api", { ensure: "absent" });
  await harness.reconcile();
  expect(harness.describeStatus("MySQLUser retail/api")).toBe("Ready: Account api does not exist in MySQL.");
});

const USER_COUNT = chooseTestSize({ quick: 50, full: 500 });

test(`sends ${USER_COUNT} users to the agent in one document`, async () => {
  for (let at = 0; at < USER_COUNT; at += 1) harness.applyUser(`u${at}`);
  await harness.reconcile(1);
  expect(harness.agents.desiredAccounts?.users).toHaveLength(USER_COUNT);
  expect(harness.describeStatus(`MySQLUser retail/u${USER_COUNT - 1}`)).toContain("Ready");
}, 120_000);
