import { join } from "node:path";
import { expect, test } from "vitest";
import { expectToMatchGoldenFile, buildSampleCluster } from "../../../test/kit/controller/fakes";
import {
  selectDynamicOptions,
  parseOptionsJson,
  listOptionsNeedingRestart,
} from "../../core/cluster/options/startupOptions";
import { computeEffectiveOptions } from "../../core/cluster/options/myCnf";
import { buildMyCnfConfigMap, computeClusterMysqlOptions } from "./reconcile";

const GIB = 1024 ** 3;

test("the my.cnf of a minimal cluster matches the golden file", () => {
  const context = { cluster: buildSampleCluster(), name: "shop", namespace: "retail" };
  expectToMatchGoldenFile(
    [buildMyCnfConfigMap(context, computeClusterMysqlOptions(context.cluster))],
    join(__dirname, "testdata", "smallest.yaml"),
  );
});

test("a pool with a different memory request gets its own my.cnf", () => {
  const readReplicas = [{ name: "reports", resources: { requests: { memory: "4Gi" } } }];
  const cluster = buildSampleCluster({ readReplicas, config: { innodb_buffer_pool_size: "50%" } });
  const { data } = buildMyCnfConfigMap(
    { cluster, name: "shop", namespace: "retail" },
    computeClusterMysqlOptions(cluster),
  );
  expect(data["my.cnf"]).toContain(`innodb_buffer_pool_size = ${GIB / 2}\n`);
  expect(data["pool-reports.cnf"]).toContain(`innodb_buffer_pool_size = ${2 * GIB}\n`);
});

test("user options override the defaults regardless of their spelling", () => {
  const config = {
    "Max-Connections": 800,
    innodb_buffer_pool_size: "70%",
    skip_name_resolve: true,
    general_log: false,
  };
  expect(computeEffectiveOptions(config, 16 * GIB)).toMatchObject({
    max_connections: "800",
    innodb_buffer_pool_size: String(11468 * 1024 ** 2),
    skip_name_resolve: "ON",
    general_log: "OFF",
  });
});

test.each([
  { memory: 0.25 * GIB, pool: 128, connections: "50" },
  { memory: GIB, pool: 512, connections: "100" },
  { memory: 64 * GIB, pool: 32768, connections: "1000" },
])("sizes the default options for $memory bytes of memory", ({ memory, pool, connections }) => {
  const options = computeEffectiveOptions({}, memory);
  expect(options["innodb_buffer_pool_size"]).toBe(String(pool * 1024 ** 2));
  expect(options["max_connections"]).toBe(connections);
});

test.each([
  ["256Mi", 128],
  ["1Gi", 128],
  ["1100Mi", 128],
  ["1536Mi", 640],
  ["2Gi", 1024],
  ["2560Mi", 1024],
  ["3Gi", 1536],
  ["16Gi", 8192],
])("with a memory limit of %s, the default buffer pool has %i MiB", (memory, pool) => {
  const cluster = buildSampleCluster({ resources: { requests: { memory: "256Mi" }, limits: { memory } } });
  const { options } = computeClusterMysqlOptions(cluster);
  expect(options["innodb_buffer_pool_size"]).toBe(String(pool * 1024 ** 2));
});

test.each([
  [{}, 64],
  [{ innodb_thread_concurrency: 0 }, 64],
  [{ innodb_thread_concurrency: 1000 }, 256],
  [{ "loose-innodb-thread-concurrency": "1000" }, 256],
  [{ innodb_thread_concurrency: 8, innodb_redo_log_capacity: 32 * 1024 ** 2 }, 32],
])("with a memory limit of 1Gi and the options %j, the redo log has %i MiB", (config, redo) => {
  const cluster = buildSampleCluster({ config, resources: { limits: { memory: "1Gi" } } });
  const { options } = computeClusterMysqlOptions(cluster);
  expect(options["innodb_redo_log_capacity"]).toBe(String(redo * 1024 ** 2));
});

test("the buffer pool of a held template fits its limit, even if the spec no longer has one", () => {
  const held = new Map([["", [{ limits: { memory: "1Gi" } }]]]);
  const { options } = computeClusterMysqlOptions(buildSampleCluster(), held);
  expect(options["innodb_buffer_pool_size"]).toBe(String(GIB / 8));
});

test("an option value cannot inject a line into my.cnf", () => {
  const context = { cluster: buildSampleCluster(), name: "shop", namespace: "retail" };
  const options = computeEffectiveOptions({ init_connect: "x\nserver_id = 7" }, GIB);
  const text = buildMyCnfConfigMap(context, { options, poolOptions: {} }).data["my.cnf"] ?? "";
  expect(text).not.toMatch(/^server_id/m);
});

test("only dynamic options are applied online, in a form that SET GLOBAL accepts", () => {
  const online = selectDynamicOptions({
    innodb_buffer_pool_size: "512M",
    innodb_page_cleaners: "4",
    sql_mode: "ANSI",
    nonsense: "1",
  });
  expect(online).toEqual({ innodb_buffer_pool_size: "536870912", sql_mode: "ANSI" });
});

test.each([
  {
    name: "nothing changes",
    started: { max_connections: "5" },
    wanted: { max_connections: "5" },
    options: [],
  },
  {
    name: "a dynamic option changes",
    started: { max_connections: "5" },
    wanted: { max_connections: "6" },
    options: [],
  },
  { name: "a dynamic option is added", started: {}, wanted: { max_connections: "6" }, options: [] },
  {
    name: "a dynamic option is removed, which the agents reset online",
    started: { sql_mode: "" },
    wanted: {},
    options: [],
  },
  {
    name: "a static option is removed",
    started: { innodb_page_cleaners: "4" },
    wanted: {},
    options: ["innodb_page_cleaners"],
  },
  {
    name: "an option is added that cannot be changed from its default online",
    started: {},
    wanted: { innodb_commit_concurrency: "4" },
    options: ["innodb_commit_concurrency"],
  },
  {
    name: "a static option is added",
    started: {},
    wanted: { innodb_page_cleaners: "4" },
    options: ["innodb_page_cleaners"],
  },
  {
    name: "an unknown option is added, for which a restart is the safe choice",
    started: {},
    wanted: { new_one: "1" },
    options: ["new_one"],
  },
])("lists the options that require a restart when $name", ({ started, wanted, options }) => {
  expect(listOptionsNeedingRestart(started as never, wanted as never)).toEqual(options);
});

test("parses a malformed or missing options annotation as undefined", () => {
  expect(parseOptionsJson("{")).toBeUndefined();
  expect(parseOptionsJson(undefined)).toBeUndefined();
  expect(parseOptionsJson('{"a":"1"}')).toEqual({ a: "1" });
});
