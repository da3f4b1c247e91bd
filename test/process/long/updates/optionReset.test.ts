/** Removing an option from the spec restores its default without a restart, however the option was set. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { selectDynamicOptions } from "../../../../api/plan/effectiveOptions";
import { LoopbackCluster, connectAsApplication, type LoopbackInstance } from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";

/**
 * Covers numbers, enums, sets, booleans and strings, including options with a Porpoise default and options
 * whose default is computed at startup.
 */
const NON_DEFAULT_OPTIONS = {
  autocommit: "OFF",
  binlog_row_image: "MINIMAL",
  character_set_filesystem: "latin1",
  character_set_server: "latin1",
  collation_server: "latin1_bin",
  default_tmp_storage_engine: "MyISAM",
  init_connect: "SET NAMES latin1",
  innodb_io_capacity: "5000",
  innodb_io_capacity_max: "9000",
  lc_messages: "de_DE",
  lc_time_names: "de_DE",
  log_bin_trust_function_creators: "OFF",
  long_query_time: "0.5",
  max_binlog_size: "65536",
  max_execution_time: "900",
  optimizer_switch: "index_merge=off",
  replica_parallel_workers: "2",
  slow_query_log: "ON",
  slow_query_log_file: "slow.log",
  sql_mode: "ANSI",
  table_definition_cache: "500",
  tls_version: "TLSv1.3",
  transaction_isolation: "READ-COMMITTED",
  wait_timeout: "60",
};

let cluster: LoopbackCluster;
let instance: LoopbackInstance;
let defaults: Record<string, unknown>;

const values = async (): Promise<Record<string, unknown>> => {
  const names = Object.keys(NON_DEFAULT_OPTIONS).map((name) => `@@global.${name} ${name}`);
  return (await instance.sql(`SELECT ${names.join()}`))[0] ?? {};
};
const waitForOptions = (): Promise<void> =>
  waitUntil("its options", async () => (await instance.status()).options?.pending !== true);

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 52, members: 1 });
  instance = await initialiseCluster(cluster);
  await waitForOptions();
  defaults = await values();
});
afterAll(() => cluster.close());

test("resets removed options that a previous agent process set online", async () => {
  await cluster.putIntent({ onlineConfig: selectDynamicOptions(NON_DEFAULT_OPTIONS) });
  await waitForOptions();
  const changed = await values();
  expect(Object.keys(NON_DEFAULT_OPTIONS).filter((name) => changed[name] === defaults[name])).toEqual([]);
  const pid = await instance.agentPid();
  process.kill(pid, "SIGKILL");
  await waitUntil("another agent", async () => (await instance.agentPid()) !== pid);
  await cluster.waitForPrimary();
  await cluster.putIntent({ onlineConfig: {} });
  await waitForOptions();
  expect(await values()).toEqual(defaults);
  expect((await instance.status()).options).toEqual({ refused: {} });
});

test("resets removed options that mysqld started with, without a restart", async () => {
  await cluster.writeConfig(NON_DEFAULT_OPTIONS);
  await instance.terminate();
  await instance.start();
  await cluster.waitForPrimary();
  await cluster.putIntent({});
  await waitForOptions();
  expect(await values()).toMatchObject({ wait_timeout: 60, lc_messages: "de_DE" });
  const pid = await instance.mysqldPid();
  await cluster.writeConfig({});
  await cluster.putIntent({});
  await waitForOptions();
  expect(await values()).toEqual(defaults);
  expect(await instance.mysqldPid()).toBe(pid);
});

test("reports and does not apply an init_connect that would block every login", async () => {
  await cluster.putIntent({ onlineConfig: { init_connect: "SET NAMES utf8mb5" } });
  const refused = async (): Promise<string | undefined> =>
    (await instance.status()).options?.refused?.["init_connect"];
  await waitUntil("the rejected option to be reported", async () => (await refused()) !== undefined);
  expect(await refused()).toBe("this value would make every login fail: Unknown character set: 'utf8mb5'");
  const client = await connectAsApplication(instance.host, 5_000);
  await client.query("SELECT 1");
  client.destroy();
});

test("reports the accounts for which init_connect fails", async () => {
  await cluster.putIntent({ onlineConfig: { init_connect: "SET GLOBAL long_query_time=1" } });
  await waitForOptions();
  const client = await connectAsApplication(instance.host, 5_000);
  await expect(client.query("SELECT 1")).rejects.toThrow();
  const isReported = async (): Promise<boolean> =>
    /logins of app\b.* are rejected because init_connect fails with error 1227/.test(
      (await instance.status()).options?.refused?.["init_connect"] ?? "",
    );
  await waitUntil("the failing account to be reported", isReported, 30_000);
  await cluster.putIntent({ onlineConfig: {} });
  await waitUntil("a client", async () => {
    const next = await connectAsApplication(instance.host, 5_000);
    return next.query("SELECT 1").then(() => true);
  });
});

test("the semi-sync plugins cannot be uninstalled", async () => {
  for (const plugin of ["rpl_semi_sync_source", "rpl_semi_sync_replica"])
    await expect(instance.sql(`UNINSTALL PLUGIN ${plugin}`)).rejects.toThrow(/can not be unloaded/);
});
