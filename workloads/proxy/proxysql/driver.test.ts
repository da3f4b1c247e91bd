import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { PROXY_ACCOUNTS_FILE, type ProxyAccount, type ProxysqlSidecarConfig } from "../../../api/wire/proxy";
import { FakeProxysql } from "../../../test/kit/proxy/fakeProxysql";
import { sleep, waitUntil } from "../../../test/kit/waits";
import { createTemporaryDirectory } from "../../../test/kit/temporaryDirectory";
import { ProxysqlDriver } from "./driver";

let folder: string;
let proxysql: FakeProxysql;
let driver: ProxysqlDriver;
const logged: string[] = [];

const write = (accounts: readonly ProxyAccount[]): void =>
  writeFileSync(join(folder, PROXY_ACCOUNTS_FILE), JSON.stringify(accounts));
const users = (): unknown[] => proxysql.runtime.USERS.map(({ password }) => password);
const writers = (): unknown[] =>
  proxysql.runtime.SERVERS.filter(({ hostgroup_id }) => hostgroup_id === 0).map(({ hostname }) => hostname);
const config = (): ProxysqlSidecarConfig => ({
  proxy: "proxysql",
  clusterId: "a",
  hosts: [],
  healthPort: 8080,
  mysqlPort: 3306,
  run: folder,
  accounts: folder,
  tls: folder,
  listen: { port: 0 },
  variables: ["default_query_timeout"],
  maxConnections: 100,
});

beforeEach(() => {
  folder = createTemporaryDirectory();
  writeFileSync(join(folder, "tls.crt"), "first");
  proxysql = new FakeProxysql(folder);
  logged.length = 0;
  driver = new ProxysqlDriver(config(), (message, about) => logged.push(JSON.stringify({ message, about })));
});
afterEach(async () => {
  driver.stop();
  await proxysql.simulateExit();
});

test("ProxySQL is ready once it has the accounts, even without a primary", async () => {
  await waitUntil("the connection to ProxySQL", async () =>
    logged.some((line) => line.includes("connected")),
  );
  expect(driver.isUp()).toBe(false);
  write([{ name: "app", passwords: ["one"] }]);
  await waitUntil("ProxySQL to become ready", async () => driver.isUp());
  expect(proxysql.runtime.SERVERS).toEqual([]);
});

test("applies a rotated password before the previous one is removed, and never logs either", async () => {
  write([{ name: "app", passwords: ["first-password", "next-password"] }]);
  await waitUntil("the first password", async () => users().includes("first-password"));
  write([{ name: "app", passwords: ["next-password", "first-password"] }]);
  await waitUntil("the next password", async () => users().includes("next-password"));
  expect(logged.join()).not.toContain("-password");
});

test("ends the sessions of an account once, when it starts to require TLS", async () => {
  const other: ProxyAccount = { name: "other", passwords: ["one"] };
  const strict: ProxyAccount = { name: "app", passwords: ["one"], needsTls: true };
  write([{ name: "app", passwords: ["one"] }, other]);
  await waitUntil("the accounts", async () => driver.isUp());
  proxysql.sql("INSERT INTO stats_mysql_processlist VALUES (1, 'app'), (2, 'other')");
  const listKills = (): string[] => proxysql.adminCommands.filter((one) => one.startsWith("KILL"));
  write([strict, other]);
  await waitUntil("the session to be ended", async () => listKills().length > 0);
  for (const password of ["two", "three"]) {
    write([{ ...strict, passwords: [password] }, other]);
    await waitUntil("the next password", async () => users().includes(password));
  }
  expect(listKills()).toEqual(["KILL CONNECTION 1"]);
});

test("reapplies the servers and accounts after ProxySQL restarts", async () => {
  write([{ name: "app", passwords: ["one"] }]);
  void driver.setBackends(
    { write: [{ instance: "s-0", ip: "10.0.0.1" }], read: [] },
    { clusterId: "a", term: 3, poolSizes: new Map() },
  );
  await waitUntil("the primary", async () => writers().includes("10.0.0.1"));
  await proxysql.simulateExit();
  await waitUntil("ProxySQL to become unready", async () => !driver.isUp());
  proxysql = new FakeProxysql(folder);
  await waitUntil("the primary again", async () => writers().includes("10.0.0.1"));
  await waitUntil("the accounts again", async () => users().includes("one"));
});

test("requires TLS of every account when the cluster does", async () => {
  await waitUntil("the first connection", async () => logged.some((line) => line.includes("certificate")));
  driver.stop();
  driver = new ProxysqlDriver({ ...config(), requiresTls: true }, () => undefined);
  write([{ name: "app", passwords: ["one"] }]);
  await waitUntil("the account", async () => driver.isUp());
  expect(proxysql.runtime.USERS).toMatchObject([{ username: "app", use_ssl: 1 }]);
});

test("reloads TLS when the certificate changes", async () => {
  write([]);
  const countReloads = () => proxysql.adminCommands.filter((one) => /TLS/.test(one)).length;
  await waitUntil("the first TLS reload", async () => countReloads() === 1);
  writeFileSync(join(folder, "tls.crt"), "second");
  await waitUntil("the second TLS reload", async () => countReloads() === 2);
});

test("draining waits for existing clients without pausing ProxySQL", async () => {
  write([]);
  await waitUntil("ProxySQL to become ready", async () => driver.isUp());
  proxysql.sql("UPDATE stats_mysql_global SET Variable_Value='3'");
  const ended = driver.drain();
  expect(await Promise.race([ended, sleep(4_000).then(() => "draining")])).toBe("draining");
  proxysql.sql("UPDATE stats_mysql_global SET Variable_Value='0'");
  await ended;
  expect(proxysql.adminCommands).not.toContain("PROXYSQL PAUSE");
}, 20_000);
