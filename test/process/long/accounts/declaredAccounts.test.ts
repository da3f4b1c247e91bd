/**
 * Tests declared users and databases through the agent against a real mysqld: the declaration is applied,
 * drift is corrected and unmanaged objects are left alone.
 */
import { loadavg } from "node:os";
import type { Connection } from "mysql2/promise";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import type { AccountsReport, DeclaredObjectState } from "../../../../api/wire/accountsReport";
import type { DesiredAccounts, DesiredDatabase, DesiredUser } from "../../../../api/wire/users";
import { hashMysqlPassword } from "../../../../api/mysql/passwordHash";
import { sleep, waitUntil } from "../../../kit/waits";
import { promoteAlone, waitForBuiltInAccounts } from "../../../kit/lab/firstTerm";
import { LAB_CLUSTER_ID, MysqldLab, LONG_FENCE_TIMEOUTS, type LabMember } from "../../../kit/lab/mysqldLab";
import { buildTestUser } from "../../../kit/desiredUser";

const DRIFT_CHECK_INTERVAL_MS = 1_000;

let lab: MysqldLab;
let leader: LabMember;
let revision = 0;

beforeAll(async () => {
  lab = await MysqldLab.open();
  leader = await lab.memberWithData(1, {
    limits: { driftCheckMs: DRIFT_CHECK_INTERVAL_MS, ...LONG_FENCE_TIMEOUTS },
  });
  await leader.startMysqld(0);
  await promoteAlone(leader, 1);
  await waitForBuiltInAccounts(leader);
}, 300_000);
afterAll(() => lab.close());
beforeEach(() => leader.logLines.splice(0));

const hashes = new Map<string, string>();

/** Reuses the hash for a password, because a new salt would cause an ALTER USER. */
function getCachedHash(password: string): string {
  const hash = hashes.get(password) ?? hashMysqlPassword(password);
  hashes.set(password, hash);
  return hash;
}

const user = (name: string, overrides: Partial<DesiredUser> = {}): DesiredUser =>
  buildTestUser(name, { hashes: [getCachedHash("pw")], ...overrides });

const database = (name: string, overrides: Partial<DesiredDatabase> = {}): DesiredDatabase => ({
  owner: `retail/${name}`,
  name,
  present: true,
  adopt: false,
  readOnly: false,
  ...overrides,
});

type Objects = Partial<Pick<DesiredAccounts, "users" | "databases" | "handover">>;

/** Declares the objects and returns the report once all of them have been reconciled. */
async function declare({ users = [], databases = [], handover }: Objects): Promise<AccountsReport> {
  const desired = {
    clusterId: LAB_CLUSTER_ID,
    revision: String((revision += 1)),
    users,
    databases,
    handover,
  };
  expect(leader.mysql.setDesiredAccounts(desired)).toBeUndefined();
  await waitUntil("the report", () => leader.mysql.getAccountsReport().isComplete, 400_000);
  return leader.mysql.getAccountsReport();
}

/** Returns the state, followed by the reason if there is one. */
const formatState = ({ state, why }: DeclaredObjectState): string =>
  why === undefined ? state : `${state}: ${why}`;
const listStates = ({ users, databases }: AccountsReport): string[] =>
  [...databases, ...users].map(formatState);

async function readGrants(name: string, host = "%"): Promise<string[]> {
  const rows = await leader.sql(`SHOW GRANTS FOR '${name}'@'${host}'`);
  return rows.map((row) => String(Object.values(row)[0]).replace(/ TO .*?(?= WITH|$)/, ""));
}

/** Counts the statements of the given kinds that mysqld has received. */
async function countStatements(...kinds: readonly string[]): Promise<number> {
  const all = kinds.map((kind) => `'Com_${kind}'`).join();
  const rows = await leader.sql(`SHOW GLOBAL STATUS WHERE variable_name IN (${all})`);
  return rows.reduce((sum, row) => sum + Number(row["Value"]), 0);
}

const countAccountChanges = (): Promise<number> =>
  countStatements(
    "create_user",
    "alter_user",
    "drop_user",
    "grant",
    "revoke",
    "grant_roles",
    "create_db",
    "alter_db",
  );

async function logIn(username: string, password: string): Promise<Connection | undefined> {
  return leader.connect({ username, password }).catch(() => undefined);
}

const canLogIn = (username: string, password: string) => leader.canLogIn({ username, password });

test("hands an account and a database over to their namesakes in a new namespace, and to nobody else", async () => {
  await declare({
    users: [user("moved", { owner: "former/moved", hosts: ["%", "10.%"] })],
    databases: [database("moved", { owner: "former/moved" })],
  });
  await leader.sql("CREATE TABLE moved.orders (id INT PRIMARY KEY)");
  const claim = async (owner: string, { notFrom = ["retail"], present = true } = {}) => {
    const { users, databases } = await declare({
      users: [user("moved", { owner, present, hashes: [getCachedHash("new")] })],
      databases: [database("moved", { owner, present })],
      handover: { to: ["retail"], notFrom },
    });
    return [...users, ...databases].map(({ state }) => state);
  };
  expect(await claim("tenant/moved")).toEqual(["refused", "refused"]);
  expect(await claim("retail/other")).toEqual(["refused", "refused"]);
  expect(await claim("retail/moved", { notFrom: ["former"] })).toEqual(["refused", "refused"]);
  await claim("retail/moved", { present: false });
  expect(await canLogIn("moved", "pw")).toBe(true);

  expect(await claim("retail/moved")).toEqual(["applied", "applied"]);
  expect([await canLogIn("moved", "new"), await canLogIn("moved", "pw")]).toEqual([true, false]);
  expect(await leader.sql("SELECT host FROM mysql.user WHERE user = 'moved'")).toHaveLength(1);
  expect(await leader.sql("SHOW TABLES FROM moved")).toHaveLength(1);
  // MySQL now records the new owner, which no longer depends on the handover.
  expect(await claim("retail/moved", { notFrom: ["former"] })).toEqual(["applied", "applied"]);
  expect(await claim("retail/moved", { present: false })).toEqual(["absent", "absent"]);
});

test("creates a working user and database, and runs no statements when nothing has changed", async () => {
  const desired = {
    databases: [database("shop", { charset: "latin1", collation: "latin1_bin" })],
    users: [user("api", { grants: [{ scope: "shop.*", preset: "readWrite" }] })],
  };
  expect(listStates(await declare(desired))).toEqual(["applied", "applied"]);
  const client = (await logIn("api", "pw"))!;
  const [rows] = await client.query(
    "SELECT @@session.collation_database c FROM information_schema.schemata LIMIT 1",
  );
  expect(rows).toHaveLength(1);
  await expect(client.query("CREATE TABLE shop.t (id INT)")).rejects.toThrow(/denied/);
  client.destroy();
  const before = await countAccountChanges();
  await declare(desired);
  await sleep(3 * DRIFT_CHECK_INTERVAL_MS);
  expect(await countAccountChanges()).toBe(before);
});

test("applies every kind of grant as declared", async () => {
  await leader.sql("CREATE TABLE IF NOT EXISTS shop.orders (id INT PRIMARY KEY, note TEXT)");
  const report = await declare({
    users: [
      user("presets", {
        grants: [
          { scope: "shop.*", preset: "owner", grantOption: true },
          { scope: "shop.orders", preset: "readOnly" },
        ],
      }),
      user("exporter", { grants: [{ scope: "*.*", preset: "monitor" }] }),
      user("debezium", { grants: [{ scope: "*.*", preset: "cdc" }] }),
      user("dba", { grants: [{ scope: "*.*", preset: "admin", grantOption: true }] }),
      user("single", {
        grants: [
          { scope: "*.*", privileges: ["process", "BACKUP_ADMIN"], grantOption: true },
          { scope: "*.*", privileges: ["XA_RECOVER_ADMIN"] },
          { scope: "shop.*", privileges: ["create_view", "SHOW  VIEW"] },
        ],
      }),
    ],
  });
  expect(listStates(report)).toEqual(["applied", "applied", "applied", "applied", "applied"]);
  expect(await readGrants("presets")).toEqual([
    "GRANT USAGE ON *.*",
    "GRANT ALL PRIVILEGES ON `shop`.* WITH GRANT OPTION",
    "GRANT SELECT, SHOW VIEW ON `shop`.`orders`",
  ]);
  expect(await readGrants("exporter")).toEqual([
    "GRANT PROCESS, SHOW DATABASES, REPLICATION CLIENT ON *.*",
    "GRANT SELECT, EXECUTE ON `sys`.*",
    "GRANT SELECT ON `performance\\_schema`.*",
  ]);
  expect(await readGrants("single")).toEqual([
    "GRANT PROCESS ON *.* WITH GRANT OPTION",
    "GRANT XA_RECOVER_ADMIN ON *.*",
    "GRANT BACKUP_ADMIN ON *.* WITH GRANT OPTION",
    "GRANT CREATE VIEW, SHOW VIEW ON `shop`.*",
  ]);
});

test("treats _ literally and % as a wildcard in a grant's database name", async () => {
  await leader.sql("CREATE DATABASE a_b");
  await leader.sql("CREATE DATABASE aXb");
  await leader.sql("CREATE DATABASE `tenant_1`");
  const grants = ["a_b.*", "tenant%.*"].map((scope) => ({ scope, preset: "readOnly" as const }));
  expect(listStates(await declare({ users: [user("reader", { grants })] }))).toEqual(["applied"]);
  const client = (await logIn("reader", "pw"))!;
  await client.query("USE a_b");
  await client.query("USE tenant_1");
  await expect(client.query("USE aXb")).rejects.toThrow(/denied/);
  client.destroy();
});

test("removes grants, hosts and users that are no longer declared", async () => {
  const grants = [{ scope: "shop.*", preset: "readOnly" as const }];
  const both = user("moved", { hosts: ["%", "10.1.0.0/255.255.0.0", "App.Example.com"], grants });
  const report = await declare({ users: [both] });
  expect(listStates(report)).toEqual(["applied"]);
  expect([...(report.users[0]?.hosts ?? [])].sort()).toEqual([
    "%",
    "10.1.0.0/255.255.0.0",
    "app.example.com",
  ]);
  expect(
    listStates(await declare({ users: [{ ...both, hosts: ["10.1.0.0/255.255.0.0", "%"], grants: [] }] })),
  ).toEqual(["applied"]);
  expect(await leader.sql("SELECT host host FROM mysql.user WHERE user = 'moved' ORDER BY host")).toEqual([
    { host: "%" },
    { host: "10.1.0.0/255.255.0.0" },
  ]);
  for (const host of ["%", "10.1.0.0/255.255.0.0"])
    expect(await readGrants("moved", host)).toEqual(["GRANT USAGE ON *.*"]);
  const open = (await logIn("moved", "pw"))!;
  const gone = await declare({ users: [{ ...both, present: false, hashes: [] }] });
  expect(listStates(gone)).toEqual(["absent"]);
  await expect(open.query("SELECT 1")).rejects.toThrow();
  expect(await leader.sql("SELECT host FROM mysql.user WHERE user = 'moved'")).toEqual([]);
});

test("corrects and reports manual changes to a declared user", async () => {
  await leader.sql("CREATE TABLE IF NOT EXISTS shop.orders (id INT PRIMARY KEY, note TEXT)");
  await leader.sql("CREATE PROCEDURE shop.p() SELECT 1");
  await leader.sql("CREATE ROLE IF NOT EXISTS extra");
  const limits = { connections: 5, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 };
  const desired = user("watched", { limits, grants: [{ scope: "shop.*", preset: "readWrite" }] });
  expect(listStates(await declare({ users: [desired] }))).toEqual(["applied"]);
  const before = await readGrants("watched");
  const manualChanges: [statement: string, correction: string][] = [
    ["GRANT DROP, SELECT ON shop.* TO watched", "DROP on `shop`.* revoked"],
    ["REVOKE INSERT ON shop.* FROM watched", "INSERT on `shop`.* granted"],
    [
      "GRANT SELECT (id), UPDATE (note) ON shop.orders TO watched",
      "UPDATE (`note`) on `shop`.`orders` revoked",
    ],
    ["GRANT EXECUTE ON PROCEDURE shop.p TO watched", "EXECUTE on PROCEDURE `shop`.`p` revoked"],
    ["GRANT FILE, BACKUP_ADMIN ON *.* TO watched WITH GRANT OPTION", "FILE, GRANT OPTION on *.* revoked"],
    ["GRANT extra TO watched", "role 'extra'@'%' revoked"],
    ["ALTER USER watched REQUIRE SSL ACCOUNT LOCK", "account options of 'watched'@'%' updated"],
    ["ALTER USER watched PASSWORD EXPIRE", "password of 'watched'@'%' set"],
    ["DROP USER watched", "'watched'@'%' created"],
    ["ALTER USER watched IDENTIFIED BY 'another'", "password of 'watched'@'%' set"],
  ];
  const readCorrection = (): string => leader.mysql.getAccountsReport().users[0]?.corrected?.what ?? "";
  for (const [statement, expected] of manualChanges) {
    await leader.sql(statement);
    await waitUntil(`after ${statement}`, () => readCorrection().includes(expected));
    await waitUntil("as before", async () => {
      const found = await readGrants("watched").catch(() => []);
      return JSON.stringify(found) === JSON.stringify(before) && (await canLogIn("watched", "pw"));
    });
  }
  expect(leader.logLines.join("\n")).not.toMatch(/\$A\$005/);
});

test("accepts both the old and the new password at each rotation step", async () => {
  const [one, two, three] = ["one", "two", "three"].map(getCachedHash) as [string, string, string];
  const steps: [string[], string[], string[]][] = [
    [[one], ["one"], ["two"]],
    [[two, one], ["one", "two"], ["three"]],
    [[three, two], ["two", "three"], ["one"]],
    [[three, one], ["one", "three"], ["two"]],
    [[three], ["three"], ["one", "two"]],
    [[one, two], ["one", "two"], ["three"]],
  ];
  for (const [hashes, good, bad] of steps) {
    expect(listStates(await declare({ users: [user("rotated", { hashes })] }))).toEqual(["applied"]);
    for (const password of good)
      expect([password, await canLogIn("rotated", password)]).toEqual([password, true]);
    for (const password of bad)
      expect([password, await canLogIn("rotated", password)]).toEqual([password, false]);
  }
});

test.each([
  "it's",
  'a"b',
  "back\\slash'",
  "line\nbreak\n",
  "; DROP DATABASE shop; --",
  "%s %_",
  "päß✓",
  "$A$005$",
  "`",
])("accepts a password with special characters: %j", async (password) => {
  const hashes = [getCachedHash(password)];
  expect(listStates(await declare({ users: [user("hostile", { hashes })] }))).toEqual(["applied"]);
  expect(await canLogIn("hostile", password)).toBe(true);
});

test("escapes quotes in user names, hosts and grant scopes", async () => {
  const grants = [{ scope: "it's`x`.*", preset: "readOnly" as const }];
  const name = "o'hara\\";
  const host = "%' OR '1";
  const report = await declare({
    users: [user(name, { owner: `retail/"x"`, grants }), user("quoted", { hosts: [host] })],
  });
  expect(listStates(report)).toEqual(["applied", "applied"]);
  expect(await leader.sql("SELECT user user FROM mysql.user WHERE user LIKE 'o%hara%'")).toEqual([
    { user: name },
  ]);
  await declare({ users: [user(name, { owner: `retail/"x"`, present: false })] });
  expect(await leader.sql("SELECT user user FROM mysql.user WHERE user LIKE 'o%hara%'")).toEqual([]);
});

test("MySQL enforces declared account locks, TLS requirements and limits", async () => {
  const locked = user("locked", { locked: true });
  const limits = { connections: 1, queriesPerHour: 0, updatesPerHour: 0, connectionsPerHour: 0 };
  const users = [locked, user("x509", { require: "x509" }), user("narrow", { limits })];
  expect(listStates(await declare({ users }))).toEqual(["applied", "applied", "applied"]);
  expect(await canLogIn("locked", "pw")).toBe(false);
  expect(await canLogIn("x509", "pw")).toBe(false);
  const first = await logIn("narrow", "pw");
  expect(first).toBeDefined();
  expect(await canLogIn("narrow", "pw")).toBe(false);
  first?.destroy();
  await declare({ users: [{ ...locked, locked: false }] });
  expect(await canLogIn("locked", "pw")).toBe(true);
});

test("roles can be declared in any order and are active at login", async () => {
  const grants = [{ scope: "shop.*", preset: "readOnly" as const }];
  const member = user("member", { roles: ["team"] });
  const [alone] = listStates(await declare({ users: [member] }));
  expect(alone).toMatch(/refused: MySQL rejected a change \(.+\): Unknown authorization ID `team`@`%`/);
  const team = user("team", { locked: true, grants });
  expect(listStates(await declare({ users: [member, team] }))).toEqual(["applied", "applied"]);
  const client = (await logIn("member", "pw"))!;
  await client.query("USE shop");
  client.destroy();
  expect(listStates(await declare({ users: [user("member"), team] }))).toEqual(["applied", "applied"]);
  expect(await readGrants("member")).toEqual(["GRANT USAGE ON *.*"]);
});

test("leaves existing users and databases alone until adopted, and rejects a second owner", async () => {
  await leader.sql("CREATE USER theirs IDENTIFIED BY 'secret'");
  await leader.sql("CREATE DATABASE theirs");
  const objects = { users: [user("theirs")], databases: [database("theirs")] };
  expect(listStates(await declare(objects))).toEqual([
    "refused: Database theirs already exists in MySQL and was not created by this MySQLDatabase. Set spec.adopt: true to adopt it.",
    "refused: Account theirs@% already exists in MySQL and was not created by this MySQLUser. Set spec.adopt: true to adopt it.",
  ]);
  await declare({
    users: [{ ...user("theirs"), present: false }],
    databases: [{ ...database("theirs"), present: false }],
  });
  expect(await canLogIn("theirs", "secret")).toBe(true);
  expect(await leader.sql("SHOW DATABASES LIKE 'theirs'")).toHaveLength(1);
  const adopted = {
    users: [user("theirs", { adopt: true })],
    databases: [database("theirs", { adopt: true })],
  };
  expect(listStates(await declare(adopted))).toEqual(["applied", "applied"]);
  expect(await canLogIn("theirs", "pw")).toBe(true);
  const second = user("theirs", { owner: "sales/theirs", adopt: true });
  expect(listStates(await declare({ users: [user("theirs"), second] }))[1]).toBe(
    "refused: Account theirs@% belongs to MySQLUser retail/theirs.",
  );
  await declare({ users: [user("theirs"), { ...second, present: false }] });
  expect(await canLogIn("theirs", "pw")).toBe(true);
});

test("rejects declarations of system accounts and of accounts from the cluster's Secrets", async () => {
  const names = ["porpoise", "Porpoise_repl", "root", "app", "mysql.sys"];
  const before = await leader.sql("SELECT user, host, authentication_string FROM mysql.user");
  for (const present of [true, false]) {
    const report = await declare({ users: names.map((name) => user(name, { adopt: true, present })) });
    expect(report.users.every(({ why }) => why !== undefined)).toBe(true);
  }
  const role = await declare({ users: [user("climber", { roles: ["porpoise_repl"] })] });
  expect(listStates(role)).toEqual([
    "refused: The user name porpoise_repl is reserved. Choose another name.",
  ]);
  expect(await leader.sql("SELECT user, host, authentication_string FROM mysql.user")).toEqual(before);
});

test("creates, alters and drops a declared database, including a read-only one", async () => {
  const one = database("stock", { charset: "utf8mb4" });
  expect(listStates(await declare({ databases: [one] }))).toEqual(["applied"]);
  await leader.sql("CREATE TABLE stock.t (id INT PRIMARY KEY)");
  expect(listStates(await declare({ databases: [{ ...one, readOnly: true }] }))).toEqual(["applied"]);
  await expect(leader.sql("INSERT INTO stock.t VALUES (1)")).rejects.toThrow(/read only/);
  const next = { ...one, charset: "utf8", collation: "utf8_general_ci", readOnly: true };
  expect(listStates(await declare({ databases: [next] }))).toEqual(["applied"]);
  expect(listStates(await declare({ databases: [{ ...one, charset: "nonsense" }] }))[0]).toContain(
    "Unknown character set",
  );
  expect(listStates(await declare({ databases: [{ ...next, present: false }] }))).toEqual(["absent"]);
  expect(await leader.sql("SHOW DATABASES LIKE 'stock'")).toEqual([]);
});

test("creates 500 users in at most 1,500 statements", async () => {
  const grants = [{ scope: "shop.*", preset: "readWrite" as const }];
  const users = Array.from({ length: 500 }, (_, at) => user(`u${at}`, { grants }));
  const before = await countAccountChanges();
  const from = performance.now();
  const report = await declare({ users });
  const seconds = ((performance.now() - from) / 1_000).toFixed(1);
  const statements = (await countAccountChanges()) - before;
  console.log(`500 users: ${statements} statements, ${seconds} s, load ${loadavg()[0]?.toFixed(0)}`);
  expect(new Set(listStates(report))).toEqual(new Set(["applied"]));
  expect(statements).toBeLessThanOrEqual(1_500);
});

test("a former primary discards the declared accounts document", async () => {
  await declare({ users: [user("api")] });
  await leader.run(2, { name: "fence" });
  expect(leader.mysql.getAccountsReport()).toEqual({ isComplete: false, users: [], databases: [] });
  const desired = { clusterId: LAB_CLUSTER_ID, revision: "x", users: [], databases: [] };
  expect(leader.mysql.setDesiredAccounts(desired)).toBe(
    "this member is not the primary, or is not writable yet",
  );
  await promoteAlone(leader, 2);
  expect(leader.mysql.getAccountsReport().revision).toBeUndefined();
});
