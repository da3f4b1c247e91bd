/** Tests bootstrapping from SQL, where a Job creates the first instance's data before the instance exists. */
import { join } from "node:path";
import { beforeEach, describe, expect, test } from "vitest";
import type { MySQLClusterSpec } from "../../../api/kinds/mysqlcluster";
import { expectToMatchGoldenFile } from "../../../test/kit/controller/fakes";
import { BackupTestHarness, SAMPLE_BACKUP_STORES } from "../../../test/kit/controller/backupHarness";

const JOB = "shop-init-4b0c1a5e";
const VOLUME = "PersistentVolumeClaim retail/data-shop-0-0";

let harness: BackupTestHarness;
beforeEach(() => {
  harness = new BackupTestHarness();
});

const create = async (init: NonNullable<NonNullable<MySQLClusterSpec["bootstrap"]>["init"]>, more = {}) => {
  await harness.createCluster({ ...more, bootstrap: { init } });
};
const put = (kind: "ConfigMap" | "Secret", name: string, data: Record<string, string>) =>
  harness.kube.put({ apiVersion: "v1", kind, metadata: { name, namespace: "retail" }, data });
const message = () => harness.condition("Reconciling").message;

test("needs no Job for only a database and an owner, which go into the application Secret", async () => {
  await create({ database: "orders", owner: "web", timeZones: true });
  expect(harness.jobs()).toEqual([]);
  expect(harness.listStatefulSetNames()).toEqual(["shop-0", "shop-1", "shop-2"]);
  const secret = harness.kube.find("Secret retail/shop-app") as { data?: Record<string, string> } | undefined;
  const read = (key: string) => Buffer.from(secret?.data?.[key] ?? "", "base64").toString();
  expect([read("database"), read("username")]).toEqual(["orders", "web"]);
  expect(read("uri")).toMatch(/^mysql:\/\/web:[^@]+@.*\/orders$/);
});

describe("bootstrapping from SQL", () => {
  const sqlFrom = [{ configMap: "schema" }, { secret: "accounts", key: "users.sql" }];

  test("runs a Job on the first instance's volume and then creates that instance", async () => {
    put("ConfigMap", "schema", { "1.sql": "CREATE TABLE t (a INT)", "2.sql": "INSERT INTO t VALUES (1)" });
    put("Secret", "accounts", { "users.sql": "Q1JFQVRFIFVTRVIgam9l", other: "" });
    await create(
      { database: "orders", owner: "web", charset: "latin1", sqlFrom },
      { config: { sql_mode: "ANSI" } },
    );
    expect(harness.listStatefulSetNames()).toEqual([]);
    expect(harness.cluster().status?.phase).toBe("Creating");
    expectToMatchGoldenFile(harness.getNormalisedJobs(), join(__dirname, "testdata/init.yaml"));
    harness.startJobs();
    await harness.reconcile();
    expect(message()).toBe("Running SQL from ConfigMap schema, Secret accounts.");
    harness.finishJob(JOB, {});
    await harness.reconcile();
    expect(harness.kube.find(VOLUME)?.metadata.annotations?.["porpoise.dev/restored"]).toBe("sql");
    expect(harness.listStatefulSetNames()).toEqual(["shop-0"]);
  });

  test("waits for a missing ConfigMap or Secret key", async () => {
    await create({ sqlFrom });
    expect(message()).toBe("Waiting for ConfigMap schema, which does not exist.");
    put("ConfigMap", "schema", { "1.sql": "SELECT 1" });
    put("Secret", "accounts", { other: "" });
    await harness.reconcile();
    expect(message()).toBe("Waiting for key users.sql in Secret accounts.");
    expect([harness.jobs(), harness.listStatefulSetNames()]).toEqual([[], []]);
  });

  test("reports the file and line of an error, and retries when the SQL changes", async () => {
    put("ConfigMap", "schema", { "1.sql": "CREATE TABEL t (a INT)" });
    await create({ sqlFrom: [{ configMap: "schema" }] });
    harness.startJobs();
    harness.finishJob(JOB, {
      error: "ConfigMap schema, 1.sql, line 1: ERROR 1064 (42000): You have an error",
    });
    await harness.reconcile();
    expect(harness.cluster().status?.phase).toBe("Failed");
    expect(harness.condition("Stalled")).toMatchObject({ status: "True", reason: "InitFailed" });
    expect(harness.condition("Stalled").message).toMatch(
      /^spec\.bootstrap\.init failed: ConfigMap schema, 1\.sql, line 1: ERROR 1064/,
    );
    await harness.reconcile();
    expect(harness.jobs()).toHaveLength(1);
    put("ConfigMap", "schema", { "1.sql": "CREATE TABLE t (a INT)" });
    await harness.reconcileTimes(2);
    expect(harness.condition("Stalled").message).toMatch(/^A retry is in progress .*ERROR 1064/);
    expect(harness.jobs()).toHaveLength(1);
  });

  test("reads SQL files from a backup store", async () => {
    await create(
      { sqlFrom: [{ store: "main", path: "dumps/shop.sql.gz" }] },
      { backup: SAMPLE_BACKUP_STORES },
    );
    expect(harness.getJobConfig(harness.jobs()[0])).toMatchObject({
      store: { bucket: "shop-mysql" },
      sql: [{ title: "store main", path: "dumps/shop.sql.gz" }],
    });
  });
});
