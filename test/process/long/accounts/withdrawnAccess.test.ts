/**
 * Checks what clients can still do after access has been withdrawn, on a primary, a replica and a delayed replica,
 * and that definers, open transactions and failing grants hold nothing else up.
 */
import { connect } from "node:net";
import { createConnection, type Connection } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { MySQLUser, MySQLUserSpec } from "../../../../api/kinds/mysqluser";
import { initialiseCluster, startRelaxedCluster } from "../../../kit/loopback/steps";
import { LoopbackAccountsController } from "../../../kit/process/accountsController";
import { LOOPBACK_PORTS, type LoopbackCluster, type LoopbackInstance } from "../../../kit/process/cluster";
import { TESTED_SERIES_FEATURES } from "../../../kit/process/mysqlPackage";
import { waitUntil } from "../../../kit/waits";

const DEADLINE_MS = 120_000;

let cluster: LoopbackCluster;
let controller: LoopbackAccountsController;
let primary: LoopbackInstance;
let replica: LoopbackInstance;
let delayed: LoopbackInstance;
const connections: Connection[] = [];

const READ_WRITE = [{ scope: "orders.*", preset: "readWrite" as const }];
const OWNER = [{ scope: "orders.*", preset: "owner" as const }];
const WITHDRAWN = ["deleted", "locked", "lowered", "moved", "stricter", "grantee"];

beforeAll(async () => {
  cluster = await startRelaxedCluster({ members: 2 });
  primary = await initialiseCluster(cluster);
  replica = cluster.instances.find((one) => one !== primary) as LoopbackInstance;
  controller = new LoopbackAccountsController(cluster);
  controller.applyDatabase("orders");
  await controller.waitUntilReady("MySQLDatabase", "orders");
  for (const table of ["t", "audit"])
    await primary.sql(`CREATE TABLE orders.${table} (id SERIAL PRIMARY KEY)`);
  await apply("role", { grants: READ_WRITE, locked: true });
  for (const name of [...WITHDRAWN, "bystander"])
    await apply(name, name === "grantee" ? { roles: ["role"] } : { grants: READ_WRITE });
  delayed = await cluster.add({ role: "learner" });
  await until(
    "the accounts on the new replica",
    async () => (await attempt(await logIn("bystander", delayed))) === "ok",
  );
  const members = cluster.intent.members.map((one) =>
    one.name === delayed.name ? { ...one, delayMs: 3_600_000 } : one,
  );
  await cluster.putIntent({ members });
  await until(
    "the delay",
    async () => Number((await delayed.sql("SHOW REPLICA STATUS"))[0]?.["SQL_Delay"]) > 0,
  );
});
afterEach(() => connections.splice(0).forEach((one) => one.destroy()));
afterAll(async () => {
  await controller?.close();
  await cluster.close();
});

const until = (what: string, check: () => Promise<boolean> | boolean) => waitUntil(what, check, DEADLINE_MS);
const statusOf = (name: string) => (controller.find("MySQLUser", name) as MySQLUser | undefined)?.status;
const passwords = new Map<string, string>();

async function apply(name: string, spec: Omit<MySQLUserSpec, "cluster">): Promise<void> {
  controller.applyUser(name, spec);
  await controller.waitUntilReady("MySQLUser", name);
  passwords.set(name, controller.readSecret(`${name}-mysql`)?.["password"] ?? passwords.get(name) ?? "");
}

async function logIn(user: string, { host } = primary, localAddress = "127.0.0.1"): Promise<Connection> {
  const password = passwords.get(user);
  const connection = await createConnection({
    stream: connect({ host, port: LOOPBACK_PORTS.mysql, localAddress }),
    user,
    password,
    database: "orders",
    allowPublicKeyRetrieval: user !== "migrator",
  });
  connection.on("error", () => undefined);
  connections.push(connection);
  return connection;
}

/** Returns "ok", MySQL's error number, or "closed". */
const attempt = (connection: Connection, sql = "SELECT * FROM t"): Promise<string | number> =>
  connection.query(sql).then(
    () => "ok",
    (error: { errno?: number; fatal?: boolean }) =>
      error.fatal || !(Number(error.errno) > 0) ? "closed" : Number(error.errno),
  );
const attemptAs = (user: string, sql?: string, instance = primary): Promise<string | number> =>
  logIn(user, instance).then(
    (connection) => attempt(connection, sql),
    () => "refused",
  );

test("ends the sessions of withdrawn accounts on every member, and no others", async () => {
  const open = (user: string) => Promise.all([primary, replica, delayed].map((one) => logIn(user, one)));
  const [bystanders = [], ...withdrawn] = await Promise.all(["bystander", ...WITHDRAWN].map(open));
  controller.delete("MySQLUser", "deleted");
  await apply("locked", { grants: READ_WRITE, locked: true });
  await apply("lowered", { grants: [{ scope: "orders.*", preset: "readOnly" }] });
  await apply("moved", { grants: READ_WRITE, hosts: ["10.%"] });
  await apply("stricter", { grants: READ_WRITE, require: "ssl" });
  await apply("role", { locked: true });
  await apply("bystander", { grants: [{ scope: "*.*", preset: "readWrite" }] });
  await until("the sessions to end", async () => {
    const results = await Promise.all(withdrawn.flat().map((one) => attempt(one)));
    return results.every((one) => one === "closed");
  });
  expect(await Promise.all(bystanders.map((one) => attempt(one)))).toEqual(["ok", "ok", "ok"]);
  for (const user of WITHDRAWN) expect([user, await attemptAs(user, undefined, delayed)]).not.toContain("ok");
  expect(await attemptAs("bystander", undefined, delayed)).toBe("ok");
  expect(await attemptAs("lowered", "INSERT INTO t VALUES ()")).toBe(1142);
  await until("reads on the replica", async () => (await attemptAs("lowered", undefined, replica)) === "ok");
});

test("a restarted delayed replica never admits a withdrawn account", async () => {
  await delayed.terminate();
  await delayed.start();
  const results: (string | number)[] = [];
  await until("the replica to open", async () => {
    const isOpen = (await attemptAs("bystander", undefined, delayed)) === "ok";
    results.push(await attemptAs("locked", undefined, delayed));
    return isOpen;
  });
  expect(results).not.toContain("ok");
});

test("a change of init_connect never interrupts the refusal", async () => {
  await cluster.putIntent({
    onlineConfig: { ...cluster.intent.onlineConfig, init_connect: "SET @greeting = 'é;'" },
  });
  const results: (string | number)[] = [];
  await until("the new value", async () => {
    results.push(await attemptAs("locked", undefined, delayed));
    const [rows] = await (await logIn("bystander", delayed)).query("SELECT @greeting greeting");
    return JSON.stringify(rows).includes("é;");
  });
  const { init_connect: _, ...onlineConfig } = cluster.intent.onlineConfig ?? {};
  await cluster.putIntent({ onlineConfig });
  expect([...results, await attemptAs("locked", undefined, delayed)]).not.toContain("ok");
});

test("a delayed replica admits the account again once it has applied the change", async () => {
  await cluster.putIntent({ members: cluster.intent.members.map(({ name, role }) => ({ name, role })) });
  await until("reads on the replica", async () => (await attemptAs("lowered", undefined, delayed)) === "ok");
  await until(
    "the refusals to end",
    async () => (await delayed.sql("SELECT @@init_connect text"))[0]?.["text"] === "",
  );
  expect(await attemptAs("locked", undefined, delayed)).toBe("refused");
  const [{ executed } = {}] = await delayed.sql("SELECT @@gtid_executed executed");
  expect(await primary.sql(`SELECT GTID_SUBTRACT('${String(executed)}', @@gtid_executed) errant`)).toEqual([
    { errant: "" },
  ]);
});

test("keeps a definer that cannot log in until its objects are gone", async () => {
  await apply("migrator", { grants: OWNER });
  await until("the first login", async () => (await attemptAs("migrator")) === "ok");
  const migrator = await logIn("migrator");
  await migrator.query("CREATE TRIGGER logged AFTER INSERT ON t FOR EACH ROW INSERT INTO audit VALUES ()");
  await migrator.query("CREATE VIEW v AS SELECT * FROM t JOIN audit USING (id)");
  const useObjects = () =>
    Promise.all(["INSERT INTO t VALUES ()", "SELECT * FROM v"].map((sql) => attemptAs("bystander", sql)));

  await apply("migrator", { grants: [{ scope: "orders.*", privileges: ["SELECT", "TRIGGER"] }] });
  expect(await useObjects()).toEqual([1142, "ok"]);
  expect(statusOf("migrator")?.brokenObjects).toEqual([
    "trigger orders.logged (needs INSERT on orders.audit)",
  ]);

  await apply("migrator", { grants: OWNER, hosts: ["127.%"] });
  expect(await useObjects()).toEqual(["ok", "ok"]);
  // Without TLS, a first login works only after the agent has warmed the authentication cache.
  await until("a login from the new host", async () => (await attemptAs("migrator")) === "ok");
  expect(statusOf("migrator")).toMatchObject({
    hosts: ["127.%"],
    keptDefiners: ["trigger orders.logged (migrator@%)", "view orders.v (migrator@%)"],
  });
  expect(statusOf("migrator")?.brokenObjects).toBeUndefined();

  await apply("migrator", { grants: OWNER, ensure: "absent" });
  expect([await useObjects(), await attemptAs("migrator")]).toEqual([["ok", "ok"], "refused"]);
  await primary.sql("DROP TRIGGER orders.logged");
  await primary.sql("DROP VIEW orders.v");
  await until(
    "the drop",
    async () => (await primary.sql("SELECT 1 FROM mysql.user WHERE user = 'migrator'")).length === 0,
  );
});

const readAccount = (user: string, address: string): Promise<unknown> =>
  logIn(user, primary, address).then(
    async (connection) =>
      (await connection.query({ sql: "SELECT CURRENT_USER()", rowsAsArray: true })).flat(2)[0],
    () => "refused",
  );

/** The account that clients get next to a locked one in CIDR notation. */
const BESIDE_CIDR = TESTED_SERIES_FEATURES.prefersWiderCidr ? undefined : "127.0.1.0/24";
const UNMATCHABLE = "127.0.0.5/8";

test.each([
  ["127.0.0.0/8", "127.0.1.%", BESIDE_CIDR],
  ["127.0.0.0/8", "127.0.1.0/255.255.255.0", BESIDE_CIDR],
  ["127.0.0.0/8", "127.0.1.0/24", BESIDE_CIDR],
  ["127.0.0.0/8", "127.0.1.1", "127.0.1.1"],
  ["127.0.0.0/255.0.0.0", "127.0.1.%", "127.0.1.0/24"],
  ["127.0.0.0/255.0.0.0", "127.0.1.0/255.255.255.0", "127.0.1.0/255.255.255.0"],
  ["127.%", "127.0.1.%", "127.0.1.%"],
  ["127.0.0.0/8", "127.0.1._", undefined],
  ["127.0.2.%", UNMATCHABLE, undefined],
])("a definer's removed host %s admits nobody once it is narrowed to %s", async (wide, narrow, chosen) => {
  const user = `narrow${passwords.size}`;
  await apply(user, { grants: OWNER, hosts: [wide] });
  const outsider = await logIn(user, primary, "127.0.2.1");
  await outsider.query(`CREATE VIEW ${user} AS SELECT * FROM t`);
  controller.applyUser(user, { grants: OWNER, hosts: [narrow] });
  await until("the edit", () => statusOf(user)?.observedGeneration === 2);
  expect(await readAccount(user, "127.0.2.1")).toBe("refused");
  expect(await readAccount(user, "127.0.1.1")).toBe(chosen ? `${user}@${chosen}` : "refused");
  expect(statusOf(user)?.phase).toBe(chosen || narrow === UNMATCHABLE ? "Ready" : "Failed");
  expect(await attemptAs("bystander", `SELECT * FROM ${user}`)).toBe("ok");
  await until("the session to end", async () => (await attempt(outsider)) === "closed");

  await primary.sql(`DROP VIEW orders.${user}`);
  await apply(user, { grants: READ_WRITE, hosts: [narrow] });
  expect(statusOf(user)?.hosts).toEqual([narrow]);
  expect(await readAccount(user, "127.0.1.1")).toBe(narrow === UNMATCHABLE ? "refused" : `${user}@${narrow}`);
});

test("a renamed resource takes over a closed account", async () => {
  await apply("author", { grants: OWNER, hosts: ["127.0.0.0/8"] });
  await (await logIn("author")).query("CREATE VIEW authored AS SELECT * FROM t");
  controller.delete("MySQLUser", "author");
  await until("the deletion", () => statusOf("author") === undefined);
  expect(await attemptAs("author")).toBe("refused");
  await apply("renamed", {
    name: "author",
    grants: [{ scope: "orders.*", preset: "readOnly" }],
    hosts: ["127.0.%"],
  });
  expect(await attemptAs("author")).toBe("refused");
  passwords.set("author", passwords.get("renamed") ?? "");
  expect(await attemptAs("author", "SELECT * FROM authored")).toBe("ok");
  expect(await attemptAs("author", "INSERT INTO t VALUES ()")).toBe(1142);
});

test("a changed host keeps the password while the new Secret is missing", async () => {
  await apply("mover", { grants: READ_WRITE, hosts: ["127.%"] });
  controller.applyUser("mover", { grants: READ_WRITE, password: { secretName: "missing" } });
  await until("the new host", () => statusOf("mover")?.hosts?.join() === "%");
  expect(await attemptAs("mover")).toBe("ok");
});

test("a database change behind a transaction names it, and holds up no client or account", async () => {
  await apply("leaver", { grants: READ_WRITE });
  const holder = await logIn("bystander");
  await holder.query("BEGIN");
  await holder.query("SELECT * FROM t");
  controller.applyDatabase("orders", { readOnly: true });
  const readCondition = () =>
    controller.find("MySQLDatabase", "orders")?.status?.conditions?.find(({ type }) => type === "Ready");
  await until("the blocker's name", () => readCondition()?.status === "False");
  expect(readCondition()?.message).toContain(`kubectl porpoise kill shop -n test --id=${holder.threadId}`);
  await apply("joiner", { grants: READ_WRITE });
  controller.delete("MySQLUser", "leaver");
  await until("the drop", async () => (await attemptAs("leaver")) === "refused");
  expect(await attemptAs("joiner", "INSERT INTO t VALUES ()")).toBe("ok");
  await holder.query("COMMIT");
  await controller.waitUntilReady("MySQLDatabase", "orders");
  expect(await attemptAs("joiner", "INSERT INTO t VALUES ()")).toBe(3989);
  controller.applyDatabase("orders");
  await controller.waitUntilReady("MySQLDatabase", "orders");
});

test("a grant that waits for its table delays no revocation", async () => {
  await apply("narrowed", { grants: READ_WRITE });
  const session = await logIn("narrowed");
  await apply("narrowed", { grants: [{ scope: "orders.later", privileges: ["SELECT"] }] });
  expect(statusOf("narrowed")?.waitingGrants).toEqual(["SELECT on orders.later"]);
  expect(await attemptAs("narrowed")).toBe("refused");
  await until("the session to end", async () => (await attempt(session)) === "closed");
  await primary.sql("CREATE TABLE orders.later (id SERIAL PRIMARY KEY)");
  await until("the grant", () => statusOf("narrowed")?.waitingGrants === undefined);
  expect([await attemptAs("narrowed"), await attemptAs("narrowed", "SELECT * FROM later")]).toEqual([
    1142,
    "ok",
  ]);
});

test.each<[string, Omit<MySQLUserSpec, "cluster">]>([
  ["role", { roles: ["rolle"] }],
  ["privilege", { grants: [{ scope: "*.*", privileges: ["SELEKT"] }] }],
  ["secret", { password: { secretName: "missing" } }],
])("a mistyped %s delays no revocation", async (typo, spec) => {
  const user = `wrong-${typo}`;
  await apply(user, { grants: READ_WRITE });
  const session = await logIn(user);
  controller.applyUser(user, spec);
  await until("the session to end", async () => (await attempt(session)) === "closed");
  expect(await attemptAs(user)).toBe("refused");
  await until("the status", () => statusOf(user)?.phase !== "Ready");
});

test("a grant on a locked table delays neither a revocation nor the correction of a manual grant", async () => {
  await apply("queued", { grants: READ_WRITE });
  const [reader, changer] = [await logIn("bystander"), await primary.connectAsAgent()];
  connections.push(changer);
  await reader.query("BEGIN");
  await reader.query("SELECT * FROM audit");
  const rename = changer.query("RENAME TABLE orders.audit TO orders.swap, orders.swap TO orders.audit");
  const waits = "SELECT 1 FROM performance_schema.metadata_locks WHERE lock_status = 'PENDING'";
  await until("the rename to wait", async () => (await primary.sql(waits)).length > 0);
  controller.applyUser("queued", { grants: [{ scope: "orders.audit", privileges: ["SELECT"] }] });
  await until("the blocked grant", () => statusOf("queued")?.phase === "Pending");
  expect(await attemptAs("queued")).toBe("refused");
  await primary.sql("GRANT SELECT ON orders.* TO queued");
  await apply("trigger", {});
  await until("the correction", async () => (await attemptAs("queued")) === "refused");
  await reader.query("COMMIT");
  await rename;
  await controller.waitUntilReady("MySQLUser", "queued");
});

test("a mistyped collation does not keep a database writable", async () => {
  const readPhase = () => controller.find("MySQLDatabase", "orders")?.status?.phase;
  controller.applyDatabase("orders", { readOnly: true, collation: "utf8mb4_typo" });
  await until("the failure", () => readPhase() === "Failed");
  expect(await attemptAs("bystander", "INSERT INTO t VALUES ()")).toBe(3989);
  controller.applyDatabase("orders", { collation: "utf8mb4_bin" });
  await controller.waitUntilReady("MySQLDatabase", "orders");
  expect(await attemptAs("bystander", "INSERT INTO t VALUES ()")).toBe("ok");
});

test("an account that MySQL refuses to drop is locked", async () => {
  await apply("mandatory", { grants: READ_WRITE });
  await primary.sql("SET GLOBAL mandatory_roles = 'mandatory'");
  controller.applyUser("mandatory", { ensure: "absent" });
  await until("the failure", () => statusOf("mandatory")?.phase === "Failed");
  expect(await attemptAs("mandatory")).toBe("refused");
  await primary.sql("SET GLOBAL mandatory_roles = ''");
});
