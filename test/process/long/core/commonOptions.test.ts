/**
 * Options from a typical my.cnf or security policy must not break a cluster, whether set at creation or
 * later.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { connectToMysqld } from "../../../../agent/mysqld/connections/connect";
import { LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { RELAXED_FAILOVER_TIMING } from "../../../kit/process/options";
import { waitUntil } from "../../../kit/waits";
import { createWriterTable } from "../../../kit/clients/loopbackWriters";
import { crashPrimary, findReplica } from "../../../kit/loopback/steps";
import { getAgentLogin } from "../../../kit/process/podSetup";

/** Each of these options has broken the agent's sessions, or could. */
const SESSION_OPTIONS = {
  autocommit: "OFF",
  completion_type: "RELEASE",
  default_time_zone: "Europe/Berlin",
  init_connect: "SET autocommit=1",
  lc_messages: "de_DE",
  lock_wait_timeout: "1",
  max_execution_time: "1",
  max_join_size: "1",
  sql_mode: "ANSI,NO_BACKSLASH_ESCAPES",
  transaction_isolation: "SERIALIZABLE",
  wait_timeout: "1",
};
const POLICY = {
  default_password_lifetime: "1",
  max_user_connections: "1",
  password_history: "5",
  password_require_current: "ON",
  password_reuse_interval: "365",
};

let cluster: LoopbackCluster;
beforeAll(async () => {
  cluster = await LoopbackCluster.start({
    subnet: 41,
    ...RELAXED_FAILOVER_TIMING,
    config: { ...SESSION_OPTIONS, ...POLICY },
  });
});
afterAll(() => cluster.close());

const failOver = async () => crashPrimary(cluster, await cluster.waitForPrimary());

/** Connects as the agent does, because few queries work in a session that inherits these options. */
async function queryAsAgent(instance: LoopbackInstance, sql: string): Promise<unknown> {
  const connection = await connectToMysqld(getAgentLogin(instance.directory));
  const [rows] = await connection.query(sql).finally(() => connection.destroy());
  return rows;
}

test("a cluster with restrictive session and password options elects each primary at the first attempt", async () => {
  const primary = await cluster.waitForPrimary();
  expect((await primary.status()).term).toBe(1);
  await cluster.putIntent({ initialised: true });
  await createWriterTable(cluster);
  await failOver();
  const last = await failOver();
  expect((await last.status()).term).toBe(3);
});

test("the named time zone, password policies and autocommit=OFF apply to users", async () => {
  const primary = await cluster.waitForPrimary();
  const read =
    "SELECT @@global.time_zone zone, @@global.autocommit auto, @@global.default_password_lifetime days, @@global.max_user_connections each_one";
  for (const instance of cluster.instances)
    expect(await queryAsAgent(instance, read)).toEqual([
      { zone: "Europe/Berlin", auto: 0, days: 1, each_one: 1 },
    ]);
  const convert = "SELECT CONVERT_TZ('2026-07-01 12:00:00', 'UTC', 'Europe/Berlin') there";
  expect(await queryAsAgent(primary, convert)).toMatchObject([{ there: new Date("2026-07-01 14:00:00") }]);
  const accounts = "SELECT user FROM mysql.user WHERE password_lifetime IS NULL AND account_locked = 'N'";
  expect(await queryAsAgent(primary, accounts)).toEqual([]);
});

test("a member stays available and reports an option that mysqld cannot start with", async () => {
  const primary = await cluster.waitForPrimary();
  const replica = findReplica(cluster, primary);
  await cluster.writeConfig({ ...SESSION_OPTIONS, ...POLICY, innodb_page_size: "4096" });
  await replica.terminate();
  await replica.start();
  await cluster.waitForPrimary();
  const refused = async (): Promise<Readonly<Record<string, string>>> =>
    (await replica.status()).options?.refused ?? {};
  await waitUntil("the rejected option to be reported", async () => "innodb_page_size" in (await refused()));
  expect((await refused())["innodb_page_size"]).toMatch(/mysqld exited during startup: .*page size/i);
});
