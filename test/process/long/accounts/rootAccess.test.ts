/** Tests enabling and disabling remote root logins with `spec.rootAccess` on a running cluster. */
import { connect } from "node:net";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, expect, test } from "vitest";
import { UNKNOWN_ACCOUNT_ERRORS } from "../../../../api/mysql/loginErrors";
import { dumpAccounts } from "../../../../workloads/dump/accounts";
import {
  TEST_MYSQL_ACCOUNTS,
  LoopbackCluster,
  LOOPBACK_PORTS,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { waitUntil } from "../../../kit/waits";
import { startRelaxedCluster } from "../../../kit/loopback/steps";
import { openConnection } from "../../../kit/process/query";

let cluster: LoopbackCluster;
let primary: LoopbackInstance;
const open: Connection[] = [];

beforeAll(async () => {
  cluster = await startRelaxedCluster({ subnet: 171 });
  primary = await cluster.waitForPrimary();
}, 300_000);
afterAll(async () => {
  for (const connection of open) connection.destroy();
  await cluster.close();
});

interface LoginOptions {
  readonly tls?: boolean;
  readonly from?: string;
  readonly password?: string;
}

/** Logs in as root over TCP from the address `from`. Throws if mysqld rejects the login. */
async function login(at: LoopbackInstance, { tls = true, from = "127.0.0.1", password }: LoginOptions = {}) {
  const stream = connect({ host: at.host, port: LOOPBACK_PORTS.mysql, localAddress: from });
  const account = {
    user: TEST_MYSQL_ACCOUNTS.root.username,
    password: password ?? TEST_MYSQL_ACCOUNTS.root.password,
  };
  const ssl = tls ? { rejectUnauthorized: false } : undefined;
  const connection = await openConnection({ ...account, stream, ssl });
  open.push(connection);
  return connection;
}

const isRefused = (at: LoopbackInstance, from?: LoginOptions): Promise<boolean> =>
  login(at, from).then(
    () => false,
    (error: { errno?: number }) => [...UNKNOWN_ACCOUNT_ERRORS, 1130, 3118].includes(error.errno),
  );
const isConnected = (connection: Connection): Promise<boolean> =>
  connection.query("SELECT 1").then(
    () => true,
    () => false,
  );
const roots = () =>
  primary.sql("SELECT host, account_locked locked FROM mysql.user WHERE user = 'root' ORDER BY host");
const waitOnAllMembers = async (description: string, holds: (at: LoopbackInstance) => Promise<boolean>) => {
  for (const at of cluster.instances) await waitUntil(`${at.name}: ${description}`, () => holds(at), 30_000);
};

test("root can log in over the network only with rootAccess: remote, and only with TLS", async () => {
  expect(await isRefused(primary)).toBe(true);
  await cluster.putIntent({ remoteRoot: true });
  await waitOnAllMembers("root gets in", async (at) => !(await isRefused(at)));
  for (const at of cluster.instances) expect(await isRefused(at, { tls: false })).toBe(true);
  const session = await login(primary);
  await session.query("CREATE USER made@'%'");
  await session.query("DROP USER made@'%'");
  // Dumps omit remote root, because they may be loaded into clusters with their own root account.
  const dumped = await dumpAccounts((sql) => primary.sql(sql), { databases: [], mustLoadGrantTables: false });
  expect(dumped.administrators).toEqual([TEST_MYSQL_ACCOUNTS.root.username]);
  expect(dumped.accountsSql).toMatch(/CREATE USER IF NOT EXISTS .root.@.localhost./);
  expect(dumped.accountsSql).not.toMatch(/.root.@.%./);
});

test("disabling remote root drops the account and its sessions but keeps user-created root accounts", async () => {
  await primary.sql("CREATE USER root@'127.0.0.77' IDENTIFIED BY 'mine'");
  await waitUntil(
    "the user-created account",
    async () => !(await isRefused(primary, { from: "127.0.0.77", password: "mine" })),
  );
  const own = await login(primary, { from: "127.0.0.77", password: "mine" });
  const left = await Promise.all(cluster.instances.map((at) => login(at)));
  expect(await Promise.all(left.map(isConnected))).toEqual([true, true, true]);
  await cluster.putIntent({ remoteRoot: undefined });
  await waitOnAllMembers("root is shut out", (at) => isRefused(at));
  for (const one of left)
    await waitUntil("its connection ends", async () => !(await isConnected(one)), 30_000);
  expect(await isConnected(own)).toBe(true);
  expect(await roots()).toEqual([
    { host: "127.0.0.77", locked: "N" },
    { host: "localhost", locked: "N" },
  ]);
});

test("views defined by remote root keep working after remote access is disabled", async () => {
  await cluster.putIntent({ remoteRoot: true });
  await waitOnAllMembers("root gets in", async (at) => !(await isRefused(at)));
  await (await login(primary)).query("CREATE VIEW app.seen AS SELECT 7 seven");
  await cluster.putIntent({ remoteRoot: undefined });
  await waitOnAllMembers("root is shut out", (at) => isRefused(at));
  expect(await roots()).toContainEqual({ host: "%", locked: "Y" });
  expect(await primary.sql("SELECT * FROM app.seen")).toEqual([{ seven: 7 }]);
  await primary.sql("DROP VIEW app.seen");
});

test("reports a user-created root@'%' and neither adopts nor drops it", async () => {
  await primary.sql("DROP USER root@'%'");
  await primary.sql("CREATE USER root@'%' IDENTIFIED BY 'mine'");
  await cluster.putIntent({ remoteRoot: true });
  await waitUntil("the conflict to be reported", async () => (await primary.status()).isRootTaken === true);
  expect(await isRefused(primary, { password: "mine" })).toBe(false);
  expect(await isRefused(primary)).toBe(true);
  await cluster.putIntent({ remoteRoot: undefined });
  await waitUntil("the conflict to clear", async () => (await primary.status()).isRootTaken === undefined);
  expect(await isRefused(primary, { password: "mine" })).toBe(false);
});
