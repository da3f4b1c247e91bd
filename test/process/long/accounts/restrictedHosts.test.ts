/** Checks that neither a proxy nor a namesake gives a client more than its own account allows. */
import { connect } from "node:net";
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { MySQLUserSpec } from "../../../../api/kinds/mysqluser";
import { PROXY_PORTS } from "../../../../api/wire/proxy";
import { findReplica, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { TestProcessGroup } from "../../../kit/monitoring/processes";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { HAPROXY_PACKAGES } from "../../../kit/proxy/packages";
import { startProxyPod, waitForProxyReady } from "../../../kit/proxy/processes";
import { waitUntil } from "../../../kit/waits";

const DEADLINE_MS = 120_000;
const SQL_PASSWORD = "made-with-sql";
/** The proxy connects from 127.0.0.1, so `127.0.%` matches it and `INSIDER`, but not `OUTSIDER`. */
const [INSIDER, OUTSIDER] = ["127.0.5.1", "127.9.5.1"];
const PROXY = { host: "127.0.178.110", port: PROXY_PORTS.write };
const READ_PROXY = { ...PROXY, port: PROXY_PORTS.read };
const READ = [{ scope: "orders.*", privileges: ["SELECT"] }];

let cluster: LoopbackCluster;
let processes: TestProcessGroup;
let controller: LoopbackAccountsController;
let primary: LoopbackInstance;
let replica: LoopbackInstance;
const connections: Connection[] = [];

beforeAll(async () => {
  await HAPROXY_PACKAGES.install();
  const timing = { heartbeatMs: 500, electionTimeoutMs: 10_000 };
  cluster = await startRelaxedCluster({ members: 2, subnet: 178, timing });
  processes = await TestProcessGroup.createTemporary("haproxy");
  primary = await initialiseCluster(cluster);
  replica = findReplica(cluster, primary);
  controller = new LoopbackAccountsController(cluster);
  for (const database of ["orders", "payroll"]) {
    await primary.sql(`CREATE DATABASE ${database}`);
    await primary.sql(`CREATE TABLE ${database}.t (id SERIAL PRIMARY KEY)`);
  }
});
afterEach(() => connections.splice(0).forEach((one) => one.destroy()));
afterAll(async () => {
  await controller?.close();
  await processes?.close();
  await cluster.close();
  await processes?.removeDirectory();
});

const until = (what: string, check: () => Promise<boolean> | boolean) => waitUntil(what, check, DEADLINE_MS);
const at = ({ host }: LoopbackInstance) => ({ host, port: LOOPBACK_PORTS.mysql });

interface Client {
  readonly from: string;
  readonly to?: { readonly host: string; readonly port: number };
  readonly password?: string;
}

async function logIn(user: string, { from, to = at(primary), password }: Client): Promise<Connection> {
  const connection = await createConnection({
    stream: connect({ ...to, localAddress: from }),
    user,
    password: password ?? controller.readSecret(`${user}-mysql`)?.["password"] ?? SQL_PASSWORD,
    ssl: { rejectUnauthorized: false },
  });
  connection.on("error", () => undefined);
  connections.push(connection);
  return connection;
}

const canRead = (session: Connection | Promise<Connection>, database = "orders"): Promise<boolean> =>
  Promise.resolve(session)
    .then((connection) => connection.query(`SELECT * FROM ${database}.t`))
    .then(
      () => true,
      () => false,
    );

async function createWithSql(account: string, database = "orders"): Promise<void> {
  await primary.sql(`CREATE USER ${account} IDENTIFIED BY '${SQL_PASSWORD}'`);
  await primary.sql(`GRANT SELECT ON ${database}.* TO ${account}`);
}

async function apply(name: string, spec: Omit<MySQLUserSpec, "cluster">): Promise<void> {
  controller.applyUser(name, spec);
  await controller.waitUntilReady("MySQLUser", name);
}

const waitForMessage = (name: string, text: string) =>
  until(`${name} to report "${text}"`, () =>
    JSON.stringify(controller.find("MySQLUser", name)?.status ?? {}).includes(text),
  );

test("a MySQLUser is locked while a namesake would give its clients more", async () => {
  await apply("gainer", { grants: READ, hosts: ["127.0.%"] });
  const session = await logIn("gainer", { from: INSIDER });
  await createWithSql("gainer@'%'", "payroll");
  await waitForMessage("gainer", "shares its privileges on payroll.*");
  expect(await canRead(logIn("gainer", { from: INSIDER }), "payroll")).toBe(false);
  await until("the session to end", async () => !(await canRead(session)));
  expect(await canRead(logIn("gainer", { from: OUTSIDER, password: SQL_PASSWORD }), "payroll")).toBe(true);

  await primary.sql("DROP USER gainer@'%'");
  await controller.waitUntilReady("MySQLUser", "gainer");
  expect(await canRead(logIn("gainer", { from: INSIDER }))).toBe(true);
  await apply("gainer", { ensure: "absent" });
});

test("a namesake does not get a MySQLUser's privileges, and keeps its own login", async () => {
  await apply("giver", { grants: READ });
  await primary.sql(`CREATE USER giver@'127.0.%' IDENTIFIED BY '${SQL_PASSWORD}'`);
  const namesake = { from: INSIDER, password: SQL_PASSWORD };
  await waitForMessage("giver", "would get the privileges of this MySQLUser on orders.*");
  expect(await canRead(await logIn("giver", namesake))).toBe(false);

  await primary.sql("DROP USER giver@'127.0.%'");
  await controller.waitUntilReady("MySQLUser", "giver");
  expect(await canRead(logIn("giver", { from: INSIDER }))).toBe(true);
});

test("an account that an adoption leaves out is locked, until it is adopted too", async () => {
  for (const host of ["%", "127.0.%"]) await createWithSql(`heir@'${host}'`);
  const namesake = { from: INSIDER, password: SQL_PASSWORD };
  const session = await logIn("heir", namesake);
  controller.applyUser("heir", { grants: READ, adopt: true });
  await waitForMessage("heir", "heir@127.0.% does not belong to this MySQLUser, and is locked");
  expect(await canRead(logIn("heir", namesake))).toBe(false);
  await until("the session to end", async () => !(await canRead(session)));
  expect(await canRead(logIn("heir", { from: OUTSIDER }))).toBe(true);

  await apply("heir", { grants: READ, adopt: true, hosts: ["%", "127.0.%"] });
  expect(await canRead(logIn("heir", { from: INSIDER }))).toBe(true);
});

test("a restricted account made with SQL logs in directly, but never through a proxy", async () => {
  await createWithSql("legacy@'127.0.%'");
  await createWithSql("open@'%'");
  await apply("both", { grants: READ, hosts: ["%", "127.0.%"] });
  await waitForProxyReady(await startProxyPod(processes, cluster, { host: PROXY.host }));
  for (const to of [PROXY, READ_PROXY]) {
    await until("the route", () => canRead(logIn("open", { from: OUTSIDER, to })));
    expect(await canRead(logIn("legacy", { from: OUTSIDER, to }))).toBe(false);
    expect(await canRead(logIn("both", { from: OUTSIDER, to }))).toBe(true);
  }
  for (const member of [primary, replica]) {
    expect(await canRead(logIn("legacy", { from: INSIDER, to: at(member) }))).toBe(true);
    expect((await member.status()).accountsRefusedBehindProxy).toEqual(["legacy@127.0.%"]);
  }

  // MySQL does not run init_connect for COM_CHANGE_USER.
  const changed = await logIn("open", { from: OUTSIDER, to: PROXY });
  await changed.changeUser({ user: "legacy", password: SQL_PASSWORD }).catch(() => undefined);
  await until("the session to end", async () => !(await canRead(changed)));
});

test("a restarted member refuses the account from its first client on", async () => {
  await replica.terminate();
  await replica.start();
  const fromProxy = { from: "127.0.0.1", to: at(replica) };
  await until("the replica to open", async () => {
    const isOpen = await canRead(logIn("open", fromProxy));
    expect(await canRead(logIn("legacy", fromProxy))).toBe(false);
    return isOpen;
  });
  // The primary has no majority without its only replica, so a slow restart leads to an election.
  primary = await cluster.waitForPrimary({ limitMs: DEADLINE_MS });
});

test("an account is admitted through the proxy once its host is %", async () => {
  await primary.sql("RENAME USER legacy@'127.0.%' TO legacy@'%'");
  await until("the login", () => canRead(logIn("legacy", { from: OUTSIDER, to: PROXY })));
  await until("the report", async () => (await primary.status()).accountsRefusedBehindProxy === undefined);
  expect(await primary.sql("SELECT @@init_connect text")).toEqual([{ text: "" }]);
});

test("a stored MySQLUser with restricted hosts is locked for as long as the cluster has a proxy", async () => {
  await apply("stored", { grants: READ, hosts: ["127.0.%"] });
  const session = await logIn("stored", { from: INSIDER });
  controller.changeCluster({ proxy: { type: "haproxy" } });
  await waitForMessage("stored", "Revoked from account stored: all logins");
  expect(await canRead(logIn("stored", { from: INSIDER }))).toBe(false);
  expect(await canRead(logIn("stored", { from: OUTSIDER, to: PROXY }))).toBe(false);
  await until("the session to end", async () => !(await canRead(session)));

  controller.changeCluster({});
  await controller.waitUntilReady("MySQLUser", "stored");
  expect(await canRead(logIn("stored", { from: INSIDER }))).toBe(true);
  // A removed proxy keeps running for a while.
  await until("the refusal", async () => !(await canRead(logIn("stored", { from: OUTSIDER, to: PROXY }))));
});
