import { loadAll } from "js-yaml";
import { expect, test } from "vitest";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { findSpecViolations } from "../../../api/policy/rules";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { loadProductionExample, PRODUCTION_EXAMPLE_TEXT } from "../../../test/samples/productionExample";

const CREATE = ["create", "shop", "--production"];

test("the command in examples/production.yaml generates the objects of that file", async () => {
  const line = /kubectl porpoise (create .*)/.exec(PRODUCTION_EXAMPLE_TEXT)?.[1] ?? "";
  const { out } = await new CliTestHarness().runCommand(...line.split(" "));
  expect(loadAll(out)).toEqual(loadProductionExample());
});

test.each<[string[], object]>([
  [["--store=gs://mysql/eu/shop/"], { gcs: { bucket: "mysql", prefix: "eu/shop" } }],
  [["--store=azure://mysql", "--store-secret=keys"], { secretName: "keys", azure: { container: "mysql" } }],
  [
    ["--store=s3://mysql", "--store-endpoint=https://minio.example.com"],
    { s3: { bucket: "mysql", endpoint: "https://minio.example.com", pathStyle: true } },
  ],
])("create --production %j generates a compliant cluster", async (flags, store) => {
  const { out } = await new CliTestHarness().runCommand(...CREATE, ...flags, "--dry-run=server");
  const [{ spec }] = loadAll(out) as [MySQLCluster];
  expect(spec.backup?.stores).toEqual([{ name: "main", secretName: "shop-backups", ...store }]);
  expect(findSpecViolations(spec)).toEqual([]);
});

test.each([
  ["--production", "--production requires --store"],
  ["--production --store=s3://key:secret@mysql", "--production requires --store"],
  ["--store=s3://mysql", "--store requires --production"],
  ["--production --store=gs://mysql --store-region=eu", "--store-region applies only to s3://"],
  ["--production --store=gs://mysql --store-endpoint=https://x", "--store-endpoint does not apply"],
  ["--production --store=s3://mysql --instances=1", "requires at least 3 instances; got 1"],
])("create %s is a usage error", async (flags, message) => {
  const cli = new CliTestHarness();
  const { err, code } = await cli.runCommand("create", "shop", ...flags.split(" "));
  expect(err).toContain(message);
  expect(err).not.toContain("key:secret");
  expect([code, cli.api.objects.size]).toEqual([2, 0]);
});

test("create --production creates all objects, and leaves an existing one unchanged", async () => {
  const cli = new CliTestHarness();
  const [, schedule] = loadProductionExample();
  cli.api.put({ ...schedule, spec: { cluster: "shop", schedule: "0 0 * * *" } });
  const { err, code } = await cli.runCommand(
    ...CREATE,
    "--store=s3://mysql",
    "--database=orders",
    "--no-wait",
  );
  expect(err).toContain("MySQLBackupSchedule retail/shop-nightly already exists and was not changed");
  expect(cli.api.all("MySQLBackupSchedule")).toMatchObject([{ spec: { schedule: "0 0 * * *" } }]);
  expect(cli.api.all("MySQLUser")).toMatchObject([{ spec: { grants: [{ scope: "orders.*" }] } }]);
  expect(code).toBe(0);
});

test("create --production says which object it could not create", async () => {
  const cli = new CliTestHarness();
  cli.api.isAllowed = (_, resource) => resource === "porpoise.dev/mysqlclusters";
  const { err, code } = await cli.runCommand(...CREATE, "--store=s3://mysql");
  expect(err).toContain(
    "MySQLCluster retail/shop was created, but MySQLBackupSchedule retail/shop-nightly was not",
  );
  expect(code).toBe(3);
});
