/** Tests MySQLUser and MySQLDatabase reconciliation against a fake API server and agent. */
import { beforeEach, describe, expect, test } from "vitest";
import { LABEL } from "../../../api/kinds/labels";
import { matchesPasswordHash } from "../../../api/mysql/passwordHash";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { AccountsTestHarness } from "../../../test/kit/controller/accountsHarness";
import type { Secret } from "../../../lib/kube/objects";
import type { UserResource } from "./resources";
import { chooseTestSize } from "../../../test/kit/variants";

let w: AccountsTestHarness;

beforeEach(() => {
  w = new AccountsTestHarness();
});

test("a minimal MySQLUser gets an account, a password and a connection Secret", async () => {
  w.applyUser("api", { grants: [{ scope: "shop_eu.*", preset: "readWrite" }] });
  await w.reconcile();
  expect(w.describeStatus("MySQLUser retail/api")).toBe(
    "Ready: Account api exists in MySQL and matches the spec.",
  );
  const { password, "password-hashes": record, ...values } = w.readSecret("api-mysql");
  const masked = JSON.parse(JSON.stringify(values).replaceAll(password, "…")) as object;
  expect(masked).toMatchInlineSnapshot(`
    {
      "ca.crt": "CA",
      "database": "shop_eu",
      "go-dsn": "api:…@tcp(shop.retail.svc.cluster.local:3306)/shop_eu?tls=preferred&parseTime=true",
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
  expect(matchesPasswordHash(w.getSentHashes()[0], password)).toBe(true);
  expect(JSON.parse(record)).toMatchObject({ hashes: w.getSentHashes() });
  expect(w.find("MySQLUser retail/api").status).toMatchObject({
    name: "api",
    secret: "api-mysql",
    binding: { name: "api-mysql" },
    passwordChangedAt: "2026-11-21T12:00:00Z",
  });
  expect(JSON.stringify(w.agents.wantedAccounts)).not.toContain(password);
  // The API server would reject any other field in a Secret.
  const fields = Object.keys(w.kube.find("Secret retail/api-mysql")!).sort();
  expect(fields).toEqual(["apiVersion", "data", "kind", "metadata", "type"]);
});

test("unchanged accounts cause no API requests or agent updates, even after a controller restart", async () => {
  w.applyUser("api");
  w.applyDatabase("shop");
  await w.reconcile(3);
  const [before, told] = [w.kube.calls.length, w.agents.wantedAccounts];
  await w.reconcile(3);
  w.restartController();
  await w.reconcile(3);
  expect(w.kube.calls.slice(before)).toEqual([]);
  expect(w.agents.wantedAccounts).toBe(told);
});

describe("a MySQLUser's password", () => {
  const own = (labels: object, data: Record<string, string> = { password: "mine" }): void =>
    w.kube.put({
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "mine", namespace: "retail", labels },
      data: Object.fromEntries(Object.entries(data).map(([key, value]) => [key, btoa(value)])),
    } as Secret);

  test("is read only from a Secret labelled for that MySQLUser", async () => {
    w.applyUser("api", { password: { secretName: "mine" } });
    const waits =
      "Pending: Waiting for Secret mine with the label porpoise.dev/user=api. Create the Secret, or add the label to allow this MySQLUser to read it.";
    for (const labels of [undefined, {}, { [LABEL.user]: "another" }]) {
      if (labels) own(labels);
      await w.reconcile();
      expect(w.describeStatus("MySQLUser retail/api")).toBe(waits);
      expect(w.agents.wantedAccounts?.users ?? []).toEqual([]);
    }
    own({ [LABEL.user]: "api" }, { other: "x" });
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      'Pending: Key "password" of Secret mine is missing or empty. Store the password there.',
    );
    own({ [LABEL.user]: "api" });
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toContain("Ready");
    expect(matchesPasswordHash(w.getSentHashes()[0], "mine")).toBe(true);
    expect(w.readSecret("api-mysql")["uri"]).toContain("api:mine@");
  });

  test("takes effect when edited, and the previous one works for another day", async () => {
    w.applyUser("api");
    await w.reconcile();
    const former = w.readSecret("api-mysql")["password"];
    const edited = w.kube.find<Secret>("Secret retail/api-mysql")!;
    w.kube.put({ ...edited, data: { ...edited.data, password: btoa("edited") } } as Secret);
    await w.reconcile();
    expect(
      w
        .getSentHashes()
        .map((hash) => [matchesPasswordHash(hash, "edited"), matchesPasswordHash(hash, former)]),
    ).toEqual([
      [true, false],
      [false, true],
    ]);
    expect(w.readSecret("api-mysql")["uri"]).toContain("api:edited@");
    w.now = new Date("2026-11-22T12:00:01Z");
    await w.reconcile();
    expect(w.getSentHashes().map((hash) => matchesPasswordHash(hash, "edited"))).toEqual([true]);
  });

  test("works for another day after its Secret is deleted, and an event reports the new one", async () => {
    w.applyUser("api");
    await w.reconcile();
    const former = w.readSecret("api-mysql")["password"];
    const deleted = w.kube.find<Secret>("Secret retail/api-mysql")!;
    w.kube.objects.delete("Secret retail/api-mysql");
    w.controller.gone(deleted);
    await w.reconcile();
    const { password } = w.readSecret("api-mysql");
    expect(password).not.toBe(former);
    const letIn = (): string[] =>
      [password, former].filter((one) => w.getSentHashes().some((hash) => matchesPasswordHash(hash, one)));
    expect(letIn()).toEqual([password, former]);
    expect(w.kube.all("Event")).toMatchObject([
      {
        message:
          "Secret api-mysql was deleted and has been recreated with a new password. The previous password works until 2026-11-22T12:00:00.000Z.",
      },
    ]);
    w.now = new Date("2026-11-22T12:00:01Z");
    await w.reconcile();
    expect(letIn()).toEqual([password]);
  });

  test("works with and without its trailing line break", async () => {
    w.applyUser("api", { password: { secretName: "mine" } });
    own({ [LABEL.user]: "api" }, { password: "mine\n" });
    await w.reconcile();
    expect(
      w
        .getSentHashes()
        .map((hash) => [matchesPasswordHash(hash, "mine\n"), matchesPasswordHash(hash, "mine")]),
    ).toEqual([
      [true, false],
      [false, true],
    ]);
  });

  test("never overwrites an unrelated Secret", async () => {
    w.kube.put({ apiVersion: "v1", kind: "Secret", metadata: { name: "api-mysql", namespace: "retail" } });
    w.applyUser("api");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Secret api-mysql already exists and does not belong to this MySQLUser. Delete or rename one of them.",
    );
    expect(w.kube.find<Secret>("Secret retail/api-mysql")?.data).toBeUndefined();
  });
});

describe("a MySQLUser or MySQLDatabase", () => {
  test("waits for its cluster to be created", async () => {
    w.kube.objects.delete("MySQLCluster retail/shop");
    w.applyUser("api");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for cluster shop, which does not exist.",
    );
  });

  test("waits for a primary", async () => {
    w.controller.places.update("retail/shop", { authority: "CA", host: "shop", port: 3306 });
    w.applyDatabase("shop");
    await w.reconcile();
    expect(w.describeStatus("MySQLDatabase retail/shop")).toBe(
      "Pending: Waiting for cluster shop to have a primary.",
    );
  });

  test("waits while its cluster is paused", async () => {
    w.kube.put(buildSampleCluster({ paused: true }));
    w.controller.places.update("retail/shop", { authority: "CA", host: "shop", port: 3306 });
    w.applyUser("api");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for cluster shop to be unpaused.",
    );
  });

  test("stays Ready during a failover unless its spec changes", async () => {
    w.applyUser("api");
    await w.reconcile();
    w.controller.places.update("retail/shop", { authority: "CA", host: "shop", port: 3306 });
    const before = w.kube.calls.length;
    await w.reconcile();
    expect(w.kube.calls.slice(before)).toEqual([]);
    const stored = w.find("MySQLUser retail/api");
    w.kube.put({ ...stored, metadata: { ...stored.metadata, generation: 2 } });
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for cluster shop to have a primary.",
    );
  });

  test("waits until the cluster allows its namespace", async () => {
    w.put("MySQLUser", "api", { cluster: "shop", clusterNamespace: "retail" }, { namespace: "sales" });
    await w.reconcile();
    expect(w.describeStatus("MySQLUser sales/api")).toContain("retail/shop does not allow namespace sales");
    expect(w.agents.wantedAccounts).toBeUndefined();
  });

  test("waits for an agent that supports account management", async () => {
    const { AgentTooOldError } = await import("../../../lib/agentClient/client");
    w.agents.accounts = () => Promise.reject(new AgentTooOldError("404"));
    w.applyUser("api");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Pending: Waiting for the agent of shop-0 to be updated to a release that supports account management.",
    );
  });

  test("is retried soon if the agent is no longer the leader", async () => {
    w.agents.accounts = () => Promise.reject(new Error("this member does not lead"));
    w.applyUser("api");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toContain("Waiting for the agent of shop-0");
    expect(await w.controller.reconcile("retail/shop")).toEqual({ requeueAfterMs: 5_000 });
  });

  test("fails with MySQL's error message", async () => {
    w.agents.refusedByMysql.set("retail/api", "MySQL: Table 'shop.t' doesn't exist");
    w.applyUser("api");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe("Failed: MySQL: Table 'shop.t' doesn't exist");
  });
});

describe("deleting a MySQLUser or MySQLDatabase", () => {
  const deleted = { deletionTimestamp: "2026-11-21T13:00:00Z" };

  test("waits until the account is dropped", async () => {
    w.applyUser("api", {}, deleted);
    w.agents.refusedByMysql.set("retail/api", "MySQL: the lock is taken");
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe("Deleting: MySQL: the lock is taken");
    w.agents.refusedByMysql.clear();
    await w.reconcile();
    expect(w.agents.wantedAccounts?.users[0]?.present).toBe(false);
    expect(w.find("MySQLUser retail/api")).toBeUndefined();
  });

  test("explains how to skip the drop while MySQL is unavailable", async () => {
    w.controller.places.update("retail/shop", { authority: "CA", host: "shop", port: 3306 });
    w.applyUser("api", {}, deleted);
    await w.reconcile();
    expect(w.describeStatus("MySQLUser retail/api")).toBe(
      "Deleting: Waiting for cluster shop to have a primary. To delete this resource immediately without changing MySQL, set spec.deletionPolicy: retain.",
    );
  });

  test.each<{ what: string; before: () => void }>([
    { what: "there is no cluster", before: () => w.kube.objects.delete("MySQLCluster retail/shop") },
    { what: "the cluster is also being deleted", before: () => w.kube.put(buildSampleCluster({}, deleted)) },
    { what: "the cluster never had a primary", before: () => w.kube.put(buildSampleCluster()) },
  ])("completes immediately if $what", async ({ before }) => {
    before();
    w.controller.places.update("retail/shop", { authority: "CA", host: "shop", port: 3306 });
    w.applyUser("api", {}, deleted);
    w.applyDatabase("shop", { deletionPolicy: "delete" }, deleted);
    await w.reconcile();
    expect([w.find("MySQLUser retail/api"), w.find("MySQLDatabase retail/shop")]).toEqual([
      undefined,
      undefined,
    ]);
  });

  test("keeps the account and its Secret with deletionPolicy: retain", async () => {
    w.applyUser("api", { deletionPolicy: "retain" });
    await w.reconcile();
    const stored = w.find("MySQLUser retail/api") as UserResource;
    w.kube.put({ ...stored, metadata: { ...stored.metadata, ...deleted } });
    await w.reconcile();
    expect(w.find("MySQLUser retail/api")).toBeUndefined();
    expect(w.kube.find("Secret retail/api-mysql")?.metadata.ownerReferences).toEqual([]);
    w.applyUser("api");
    await w.reconcile();
    expect(w.kube.find("Secret retail/api-mysql")?.metadata.ownerReferences).toHaveLength(1);
  });

  test("drops a database only with deletionPolicy: delete", async () => {
    w.applyDatabase("kept", {}, deleted);
    w.applyDatabase("dropped", { deletionPolicy: "delete" }, deleted);
    await w.reconcile();
    expect(w.agents.wantedAccounts?.databases.map(({ name, present }) => [name, present])).toEqual([
      ["dropped", false],
    ]);
  });
});

test("ensure: absent drops the account and keeps the MySQLUser", async () => {
  w.applyUser("api", { ensure: "absent" });
  await w.reconcile();
  expect(w.describeStatus("MySQLUser retail/api")).toBe("Ready: Account api does not exist in MySQL.");
});

const USER_COUNT = chooseTestSize({ quick: 50, full: 500 });

test(`sends ${USER_COUNT} users to the agent in one document`, async () => {
  for (let at = 0; at < USER_COUNT; at += 1) w.applyUser(`u${at}`);
  await w.reconcile(1);
  expect(w.agents.wantedAccounts?.users).toHaveLength(USER_COUNT);
  expect(w.describeStatus(`MySQLUser retail/u${USER_COUNT - 1}`)).toContain("Ready");
}, 120_000);
