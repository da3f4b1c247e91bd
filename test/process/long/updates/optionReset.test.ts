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
let only: LoopbackInstance;
let defaults: Record<string, unknown>;

const values = async (): Promise<Record<string, unknown>> => {
  const names = Object.keys(NON_DEFAULT_OPTIONS).map((name) => `@@global.${name} ${name}`);
  return (await only.sql(`SELECT ${names.join()}`))[0] ?? {};
};
const settled = (): Promise<void> =>
  waitUntil("its options", async () => (await only.status()).options?.pending !== true);

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 52, members: 1 });
  only = await initialiseCluster(cluster);
  await settled();
  defaults = await values();
});
afterAll(() => cluster.close());

test("resets removed options that a previous agent process set online", async () => {
  await cluster.putIntent({ onlineConfig: selectDynamicOptions(NON_DEFAULT_OPTIONS) });
  await settled();
  const changed = await values();
  expect(Object.keys(NON_DEFAULT_OPTIONS).filter((name) => changed[name] === defaults[name])).toEqual([]);
  const pid = await only.agentPid();
  process.kill(pid, "SIGKILL");
  await waitUntil("another agent", async () => (await only.agentPid()) !== pid);
  await cluster.waitForPrimary();
  await cluster.putIntent({ onlineConfig: {} });
  await settled();
  expect(await values()).toEqual(defaults);
  expect((await only.status()).options).toEqual({ refused: {}, takesBack: true });
});

test("resets removed options that mysqld started with, without a restart", async () => {
  await cluster.writeConfig(NON_DEFAULT_OPTIONS);
  await only.terminate();
  await only.start();
  await cluster.waitForPrimary();
  await cluster.putIntent({});
  await settled();
  expect(await values()).toMatchObject({ wait_timeout: 60, lc_messages: "de_DE" });
  const pid = await only.mysqldPid();
  await cluster.writeConfig({});
  await cluster.putIntent({});
  await settled();
  expect(await values()).toEqual(defaults);
  expect(await only.mysqldPid()).toBe(pid);
});

test("reports and does not apply an init_connect that would block every login", async () => {
  await cluster.putIntent({ onlineConfig: { init_connect: "SET NAMES utf8mb5" } });
  const refused = async (): Promise<string | undefined> =>
    (await only.status()).options?.refused?.["init_connect"];
  await waitUntil("the rejected option to be reported", async () => (await refused()) !== undefined);
  expect(await refused()).toBe("this value would make every login fail: Unknown character set: 'utf8mb5'");
  const client = await connectAsApplication(only.host, 5_000);
  await client.query("SELECT 1");
  client.destroy();
});

test("reports the accounts for which init_connect fails", async () => {
  await cluster.putIntent({ onlineConfig: { init_connect: "SET GLOBAL long_query_time=1" } });
  await settled();
  const client = await connectAsApplication(only.host, 5_000);
  await expect(client.query("SELECT 1")).rejects.toThrow();
  const isReported = async (): Promise<boolean> =>
    /logins of app\b.* are rejected because init_connect fails with error 1227/.test(
      (await only.status()).options?.refused?.["init_connect"] ?? "",
    );
  await waitUntil("the failing account to be reported", isReported, 30_000);
  await cluster.putIntent({ onlineConfig: {} });
  await waitUntil("a client", async () => {
    const next = await connectAsApplication(only.host, 5_000);
    return next.query("SELECT 1").then(() => true);
  });
});

test("the semi-sync plugins cannot be uninstalled", async () => {
  for (const plugin of ["rpl_semi_sync_source", "rpl_semi_sync_replica"])
    await expect(only.sql(`UNINSTALL PLUGIN ${plugin}`)).rejects.toThrow(/can not be unloaded/);
});
