import { beforeEach, expect, test } from "vitest";
import { MYSQL_OPTION_NAMES } from "../../../api/mysql/options";
import { buildSampleCluster } from "../../../test/kit/controller/fakes";
import { CliTestHarness } from "../../../test/kit/plugin/cliHarness";
import { MYSQL_OPTION_DESCRIPTIONS } from "../options/descriptions";

let cli: CliTestHarness;
beforeEach(() => {
  cli = new CliTestHarness();
  const effective = {
    max_connections: "800",
    innodb_buffer_pool_size: "536870912",
    replica_parallel_workers: "64",
  };
  const config = { "max-connections": 800, replica_parallel_workers: 100 };
  cli.api.put({ ...buildSampleCluster({ config }), status: { effective } } as never);
});

test("every described option exists in MySQL", () =>
  expect(Object.keys(MYSQL_OPTION_DESCRIPTIONS).filter((name) => !MYSQL_OPTION_NAMES.includes(name))).toEqual(
    [],
  ));

test.each([
  ["max_connections", /applied online/, /spec.config +allowed/, /retail\/shop +800 \(from spec.config\)$/m],
  ["max-connections", /integer, 1 to 100000/, /concurrent client connections/, /shop +800/],
  ["innodb_buffer_pool_size", /most important/, /spec.config +allowed/, /536870912 \(Porpoise default\)/],
  [
    "replica_parallel_workers",
    /applier threads/,
    /spec.config +allowed/,
    /64 instead of 100: more workers delay every failover/,
  ],
  ["innodb_buffer_pool_instances", /rolling restart/, /spec.config +allowed/, /shop +MySQL default/],
  ["sync_binlog", /is managed by Porpoise: acknowledged commits depend on it/, /not allowed/, /retail/],
])("explain describes %s and its value on the cluster", async (option, ...patterns) => {
  const { out, err, code } = await cli.runCommand("explain", option);
  for (const pattern of patterns) expect(out).toMatch(pattern);
  expect([err, code]).toEqual(["", 0]);
});

test("explain suggests a replacement for a removed option", async () => {
  const { err, code } = await cli.runCommand("explain", "innodb_log_file_size");
  expect(err).toMatch(/has no option innodb_log_file_size. Use innodb_redo_log_capacity./);
  expect(code).toBe(4);
});

test("explain with a value prints the change plan or the admission error", async () => {
  cli.api.warnings = ["plan: online: config.max_connections 800 -> 900 on 3 instances"];
  const { out } = await cli.runCommand("explain", "max_connections=900", "shop");
  expect(out).toContain("would be accepted:\n  plan: online: config.max_connections 800 -> 900");
  cli.api.admissionDenial =
    'admission webhook "x" denied the request: spec.config.max_connections: must be 1 or more';
  const refused = await cli.runCommand("explain", "max_connections=0", "shop");
  expect(refused.out).toContain("would be rejected:\n  spec.config.max_connections: must be 1 or more");
  expect(refused.code).toBe(0);
});

test("explain works without a cluster", async () => {
  const { out, err, code } = await cli.runCommand("explain", "sql_mode", "-n", "empty");
  expect(out).toContain("controls data validation");
  expect(err).toContain("The current value is not shown: no MySQLCluster found in namespace empty");
  expect(code).toBe(0);
  expect((await cli.runCommand("explain", "sql_mode", "--offline")).err).toBe("");
});
