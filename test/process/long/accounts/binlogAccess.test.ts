/** Checks on real servers who can stream the binary log, directly and through the gateway (docs/adr/0151). */
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import type { Connection, ConnectionOptions } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, expect, onTestFailed, onTestFinished, test } from "vitest";
import { BinlogReaderWatcher, UNUSED_AFTER_MS } from "../../../../agent/accounts/binlog/watcher";
import type { MySQLUser, MySQLUserSpec } from "../../../../api/kinds/mysqluser";
import { getStreamingUsername } from "../../../../api/mysql/binlogAccount";
import { SESSIONS_PATH, type SessionList } from "../../../../api/wire/sessions";
import {
  BINLOG_PASSWORD,
  BinlogClient,
  buildBinlogAccountStatements,
} from "../../../kit/clients/binlogClient";
import { probeLoginTransports } from "../../../kit/clients/transports";
import { queryAsRoot } from "../../../kit/loopback/sessions";
import { findReplica, initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { startBinlogGateway, type LoopbackBinlogGateway } from "../../../kit/process/binlogGateway";
import {
  LOOPBACK_PORTS,
  TEST_MYSQL_ACCOUNTS,
  type LoopbackCluster,
  type LoopbackInstance,
} from "../../../kit/process/cluster";
import { openConnection } from "../../../kit/process/query";
import { waitUntil } from "../../../kit/waits";

const DEADLINE_MS = 30_000;
const CLIENT_ADDRESS = "127.0.179.200";
const CDC = [{ scope: "*.*", preset: "cdc" as const }];
const OWNER = [{ scope: "app.*", preset: "owner" as const }];
const ADMIN = [{ scope: "*.*", preset: "admin" as const }];
const GATEWAY_HOST = "shop-binlog.retail.svc.cluster.local";
const NEEDS_PRIVILEGE = 1227;

let cluster: LoopbackCluster;
let controller: LoopbackAccountsController;
let primary: LoopbackInstance;
let replica: LoopbackInstance;
let gateway: LoopbackBinlogGateway;
const connections: Connection[] = [];

beforeAll(async () => {
  const timing = { heartbeatMs: 500, electionTimeoutMs: 10_000 };
  cluster = await startRelaxedCluster({ members: 2, subnet: 179, timing });
  primary = await initialiseCluster(cluster);
  replica = findReplica(cluster, primary);
  await primary.waitForApplicationLogin();
  controller = new LoopbackAccountsController(cluster);
  gateway = await startBinlogGateway(cluster);
});
afterEach(() => connections.splice(0).forEach((one) => one.destroy()));
afterAll(async () => {
  gateway?.close();
  await controller?.close();
  await cluster.close();
});

const until = (what: string, check: () => Promise<boolean> | boolean) => waitUntil(what, check, DEADLINE_MS);
const readSecret = (user: string) => controller.readSecret(`${user}-mysql`) ?? {};
const stream = () => connect({ host: gateway.host, port: 3306, localAddress: CLIENT_ADDRESS });
const at = ({ host }: LoopbackInstance) => ({ host, port: LOOPBACK_PORTS.mysql });
const readAccounts = async () => (await primary.status()).binlogAccounts;

async function apply(name: string, spec: Omit<MySQLUserSpec, "cluster">): Promise<void> {
  onTestFailed(() =>
    console.log(gateway.log.slice(-500), JSON.stringify(controller.find("MySQLUser", name)?.status)),
  );
  controller.applyUser(name, spec);
  await controller.waitUntilReady("MySQLUser", name);
}

async function logIn(user: string, where: ConnectionOptions): Promise<Connection> {
  const ssl = { rejectUnauthorized: false };
  const connection = await openConnection({ user, password: readSecret(user)["password"], ssl, ...where });
  connections.push(connection);
  return connection;
}

function startClient(
  user: string,
  { host }: { readonly host: string },
  password = readSecret(user)["password"],
) {
  const port = host === gateway.host ? 3306 : LOOPBACK_PORTS.mysql;
  const client = new BinlogClient({ host, port, user, password, semiSync: false });
  onTestFinished(() => client.close());
  return client;
}

/** Requests the binary log, and returns whether an event arrives before the first stream ends. */
async function canStream(...login: Parameters<typeof startClient>): Promise<boolean> {
  const client = startClient(...login);
  await until("an answer", () =>
    client.streams.some((one) => one.eventCount > 0 || one.endedAtMs !== undefined),
  );
  client.close();
  return client.streams.some(({ eventCount }) => eventCount > 0);
}

async function openStream(...login: Parameters<typeof startClient>) {
  const { streams } = startClient(...login);
  await until("the stream", () => streams.some(({ eventCount }) => eventCount > 0));
  return streams.find(({ eventCount }) => eventCount > 0)!;
}

test("a cdc account streams only through the gateway, which its Secret names", async () => {
  await apply("cdc", { grants: CDC });
  expect(readSecret("cdc")).toMatchObject({ host: GATEWAY_HOST, "binlog-host": GATEWAY_HOST });
  expect(await readAccounts()).toEqual({ gateway: ["cdc"], direct: [] });
  expect(await canStream("cdc", gateway)).toBe(true);
  expect(await canStream("cdc", primary)).toBe(false);
  expect(await canStream("cdc", replica)).toBe(false);
  for (const where of [at(primary), { stream }]) {
    const login = logIn(getStreamingUsername("cdc"), { ...where, password: readSecret("cdc")["password"] });
    await expect(login).rejects.toMatchObject({ errno: 1045 });
  }
});

test.each([
  "SET PASSWORD = 'chosen'",
  "SET PASSWORD TO RANDOM",
  "ALTER USER USER() IDENTIFIED BY 'chosen'",
  "ALTER USER CURRENT_USER() IDENTIFIED BY 'chosen'",
  "ALTER USER CURRENT_USER() IDENTIFIED WITH caching_sha2_password BY 'chosen'",
  "ALTER USER CURRENT_USER() IDENTIFIED WITH caching_sha2_password AS ''",
  "ALTER USER CURRENT_USER() PASSWORD REQUIRE CURRENT OPTIONAL",
])("a client of the gateway cannot take over its streaming account with %s", async (statement) => {
  const NEEDS_CURRENT_PASSWORD = 3892;
  const session = await logIn("cdc", { stream });
  await expect(session.query(statement)).rejects.toMatchObject({
    errno: expect.toBeOneOf([NEEDS_CURRENT_PASSWORD, NEEDS_PRIVILEGE]),
  });
});

test("root and the admin preset cannot stream, and root cannot grant it", async () => {
  await apply("dba", { grants: ADMIN });
  expect(await canStream("dba", primary)).toBe(false);
  expect(await canStream("dba", gateway)).toBe(false);
  await expect(queryAsRoot(primary, "SHOW REPLICAS")).rejects.toMatchObject({ errno: NEEDS_PRIVILEGE });
  await expect(queryAsRoot(primary, "GRANT REPLICATION SLAVE ON *.* TO dba")).rejects.toMatchObject({
    errno: 1045,
  });
});

test("an account that writes keeps its direct login, and shows all its privileges through the gateway", async () => {
  const name = "schema-change-with-a-long-name";
  await apply(name, { grants: [...OWNER, ...CDC] });
  expect(readSecret(name)).toMatchObject({
    host: "shop.retail.svc.cluster.local",
    "binlog-host": GATEWAY_HOST,
  });
  await (await logIn(name, at(primary))).query("CREATE TABLE app.t (id SERIAL PRIMARY KEY)");
  await (await logIn(name, at(replica))).query("SHOW REPLICA STATUS");
  expect([await canStream(name, primary), await canStream(name, gateway)]).toEqual([false, true]);
  const session = await logIn(name, { stream, database: "app", charset: "latin1_swedish_ci" });
  await session.query("INSERT INTO t VALUES ()");
  expect((await session.query("SELECT @@character_set_client name"))[0]).toEqual([{ name: "latin1" }]);
  const grants = JSON.stringify((await session.query("SHOW GRANTS FOR CURRENT_USER()"))[0]);
  expect(grants).toMatch(/REPLICATION SLAVE, REPLICATION CLIENT ON \*\.\*.*ALL PRIVILEGES ON `app`/);
});

test("the client's own password, TLS and host rules apply through the gateway", async () => {
  const probe = (user: string) =>
    probeLoginTransports({ stream, user, password: readSecret(user)["password"] });
  await apply("plain", { grants: CDC });
  // The first login of a streaming account needs MySQL's public key if the client has no TLS.
  await (await logIn("plain", { stream, ssl: undefined })).query("SHOW REPLICAS");
  expect(await probe("plain")).toEqual({ plainText: "accepted", tls12: "accepted", tls13: "accepted" });
  await expect(logIn("plain", { stream, password: "wrong" })).rejects.toMatchObject({ errno: 1045 });
  await apply("plain", { grants: CDC, require: "ssl" });
  expect(await probe("plain")).toEqual({ plainText: 1045, tls12: "accepted", tls13: "accepted" });
  await apply("plain", { grants: CDC, hosts: ["127.0.0.1"] });
  await expect(logIn("plain", { stream })).rejects.toMatchObject({ errno: 1045 });
  await apply("plain", { grants: CDC, hosts: ["127.0.%"] });
  await (await logIn("plain", { stream })).query("SHOW REPLICAS");
});

test.each(["audited", "audited-with-a-very-long-name"])(
  "%s keeps its audit, its exemption and its name through the gateway",
  async (name) => {
    await apply(name, { grants: CDC, limits: { exempt: true } });
    await apply("limited", { grants: CDC });
    await cluster.putIntent({
      sessionLimits: { statementTime: 1 },
      logs: { audit: true, auditUsers: [name] },
      onlineConfig: { general_log: "ON" },
    });
    onTestFinished(() => cluster.putIntent({ sessionLimits: undefined, logs: undefined, onlineConfig: {} }));
    const runaway = "SELECT 1 FROM mysql.user WHERE SLEEP(300) = 0";
    const snapshot = await logIn(name, { stream });
    await until("the read is audited", async () => {
      await snapshot.query("SELECT 1 snapshot_read");
      const lines = readFileSync(primary.logFile, "utf8").split("\n");
      return lines.some((line) => line.includes(`"user":"${name}"`) && line.includes("snapshot_read"));
    });
    snapshot.query(runaway).catch(() => undefined);
    // Once a newer statement has been cancelled, the agent has also considered the older one.
    await expect((await logIn("limited", { stream })).query(runaway)).rejects.toMatchObject({ errno: 1317 });
    const list = JSON.parse((await primary.requestAgent("GET", SESSIONS_PATH)).body) as SessionList;
    const own = list.sessions.filter(({ user }) => user === name);
    expect(own).toMatchObject([{ state: "User sleep" }]);
    const ids = own.map(({ id }) => id);
    const kill = { serverStartedAt: list.serverStartedAt, ids, filter: { account: name } };
    expect(JSON.parse((await primary.requestAgent("POST", SESSIONS_PATH, kill, 45_000)).body)).toEqual({
      killed: ids,
    });
  },
);

test("a user's connection limit counts its direct sessions and those through the gateway together", async () => {
  await apply("single", { grants: CDC });
  controller.applyUser("single", { grants: CDC, limits: { connections: 1 } });
  await until("the remedy", () =>
    JSON.stringify(controller.find("MySQLUser", "single")?.status).includes("Remove spec.limits.connections"),
  );
  const session = await logIn("single", { stream });
  await expect(session.query("SHOW REPLICAS")).rejects.toMatchObject({ errno: NEEDS_PRIVILEGE });
  await expect(logIn("single", { stream })).rejects.toThrow();
  await expect(logIn("single", at(primary))).rejects.toThrow(/max_user_connections/);
  await apply("single", { grants: CDC });
  await (await logIn("single", { stream })).query("SHOW REPLICAS");
});

test("a namesake that was created with SQL does not get the streaming account", async () => {
  await apply("shared", { grants: CDC });
  await primary.sql(`CREATE USER shared@'127.0.%' IDENTIFIED BY '${BINLOG_PASSWORD}'`);
  const session = await logIn("shared", { stream, password: BINLOG_PASSWORD });
  await expect(session.query("SHOW REPLICAS")).rejects.toMatchObject({ errno: NEEDS_PRIVILEGE });
});

test.each<[string, Omit<MySQLUserSpec, "cluster">]>([
  ["locked", { grants: CDC, locked: true }],
  ["stricter", { grants: CDC, require: "ssl" }],
  ["lowered", { grants: OWNER }],
  ["dropped", { grants: CDC, ensure: "absent" }],
])("the stream of a %s account ends, and no other", async (name, changed) => {
  await apply(name, { grants: CDC });
  const [bystander, open] = [await openStream("cdc", gateway), await openStream(name, gateway)];
  await apply(name, changed);
  await until("the end of the stream", () => open.endedAtMs !== undefined);
  expect(bystander.endedAtMs).toBeUndefined();
  const remaining = await primary.sql(
    `SELECT 1 FROM mysql.user WHERE user = '${getStreamingUsername(name)}'`,
  );
  expect(remaining).toHaveLength(["locked", "stricter"].includes(name) ? 1 : 0);
});

test("a user streams through a declared role", async () => {
  await apply("reader", { grants: CDC, locked: true });
  await apply("heir", { roles: ["reader"] });
  expect([await canStream("heir", primary), await canStream("heir", gateway)]).toEqual([false, true]);
});

test("binlogAccess: direct allows direct streams until it is removed", async () => {
  await apply("positions", { grants: CDC, binlogAccess: "direct" });
  expect(readSecret("positions")).not.toHaveProperty("binlog-host");
  expect((await readAccounts())?.direct).toEqual([{ user: "positions", host: "%", reason: "Declared" }]);
  const open = await openStream("positions", primary);
  await apply("positions", { grants: CDC });
  await until("the end of the stream", () => open.endedAtMs !== undefined);
  expect(await canStream("positions", primary)).toBe(false);
});

test("a view that was created through the gateway outlives its account", async () => {
  await apply("definer", { grants: [...OWNER, ...CDC] });
  await primary.sql("CREATE TABLE app.base (id INT PRIMARY KEY)");
  await (await logIn("definer", { stream })).query("CREATE VIEW app.v AS SELECT id FROM app.base");
  await apply("definer", { ensure: "absent" });
  const { status } = controller.find("MySQLUser", "definer") as MySQLUser;
  expect(status?.keptDefiners).toEqual(["view app.v (porpoise:definer@%)"]);
  expect(await primary.sql("SELECT id FROM app.v")).toEqual([]);
  expect((await readAccounts())?.gateway).not.toContain("definer");
});

test("accounts that had direct access keep it while they use it on any member", async () => {
  const { root } = TEST_MYSQL_ACCOUNTS;
  const users = ["running", "idle"];
  // Without the gateway, accounts are as 0.6.0 created them.
  controller.changeCluster({ services: { binlog: { enabled: false } } });
  for (const name of users) await apply(name, { grants: CDC });
  for (const statement of buildBinlogAccountStatements("manual")) await primary.sql(statement);
  await primary.sql(`GRANT REPLICATION SLAVE ON *.* TO ${root.username}@localhost`);
  await until("the replica has the account", () => canStream("manual", replica, BINLOG_PASSWORD));
  const open = await openStream("running", replica);
  controller.changeCluster({});
  await until(
    "the streaming accounts",
    async () => (await readAccounts())?.gateway.includes("running") === true,
  );
  const listDirect = async () =>
    (await readAccounts())?.direct.flatMap(({ user, reason }) =>
      [...users, "manual", root.username].includes(user) ? `${user} ${reason}` : [],
    );
  expect(await listDirect()).toEqual([
    "idle Retained",
    "manual CreatedWithSql",
    "root Retained",
    "running Retained",
  ]);

  // The agents' own watchers follow the real clock.
  let nowMs = 0;
  const createWatcher = (member: LoopbackInstance, others: readonly BinlogReaderWatcher[]) => {
    const batch = (statements: readonly string[]) => Promise.all(statements.map((sql) => member.sql(sql)));
    return new BinlogReaderWatcher({
      session: () => ({ query: (sql) => member.sql(sql), batch }),
      change: batch,
      secrets: () => Promise.resolve(TEST_MYSQL_ACCOUNTS),
      rootHosts: ["localhost"],
      log: console.log,
      restrictsBinlogClients: () => true,
      fetchOtherMemberStatuses: () =>
        Promise.resolve(others.map((one) => ({ unusedBinlogUsers: one.unusedUsers }))),
      openTerm: () => (member === primary ? 1 : undefined),
      now: () => nowMs,
    });
  };
  const [{ executed } = {}] = await primary.sql("SELECT @@global.gtid_executed executed");
  await replica.sql(`SELECT WAIT_FOR_EXECUTED_GTID_SET('${String(executed)}', 60)`);
  const onReplica = createWatcher(replica, []);
  const onPrimary = createWatcher(primary, [onReplica]);
  for (nowMs of [0, UNUSED_AFTER_MS]) for (const watcher of [onReplica, onPrimary]) await watcher.poll("");
  expect(await canStream("idle", primary)).toBe(false);
  expect(await canStream("idle", gateway)).toBe(true);
  await expect(queryAsRoot(primary, "SHOW REPLICAS")).rejects.toMatchObject({ errno: NEEDS_PRIVILEGE });
  expect(await canStream("manual", primary, BINLOG_PASSWORD)).toBe(true);
  expect(await canStream("running", primary)).toBe(true);
  expect(open.endedAtMs).toBeUndefined();

  await apply("running", { grants: CDC, binlogAccess: "gateway" });
  await until("the end of the stream", () => open.endedAtMs !== undefined);
  expect(await listDirect()).toEqual(["manual CreatedWithSql"]);
});

test("with topology async, root and declared accounts stream directly", async () => {
  controller.changeCluster({ topology: "async" });
  await cluster.putIntent({ lossy: { waitMs: 1_000 } });
  await apply("dba", { grants: ADMIN });
  for (const user of ["cdc", "dba"]) await until(`${user} streams`, () => canStream(user, primary));
  await until("root has the privilege", () => queryAsRoot(primary, "SHOW REPLICAS").then(() => true));
  expect(await readAccounts()).toBeUndefined();
});
