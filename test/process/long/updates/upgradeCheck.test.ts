/**
 * The upgrade check and the migration check against real servers. One data directory goes from 8.0 to 8.4 to
 * 9.7, which shows that what the check names does break, and that what it passes keeps working.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { findUpgradeIncompatibilities } from "../../../../agent/mysqld/lifecycle/upgradeCheck";
import { REGISTER_HASHING_COMPONENT } from "../../../../api/mysql/initialData";
import { runMigrationPreflight } from "../../../../workloads/migration/preflight";
import { ExternalServerSession } from "../../../../workloads/migration/server";
import { ExternalTestServer } from "../../../kit/migration/externalServer";

const PORT = 29_584;
const directory = mkdtempSync(join(tmpdir(), "upgrade-check-"));
let mysql: ExternalTestServer;

const COMMON = [
  "CREATE USER mover IDENTIFIED BY 'Mover-1'",
  "GRANT ALL ON *.* TO mover",
  "CREATE DATABASE shop",
  "USE shop",
  "CREATE TABLE gen (u VARCHAR(9), h CHAR(32) AS (MD5(u)) STORED)",
  String.raw`CREATE TABLE quoted (u VARCHAR(9), h CHAR(60) AS (CONCAT('it''s #\\', SHA1(u), 'x')))`,
  "CREATE TABLE fine (u VARCHAR(9) DEFAULT 'md5(u)', md5 CHAR(64) AS (SHA2(u, 256)), t CHAR(30) AS (CONCAT('it''s sha(', u)))",
];
const EXPRESSIONS = [
  "CREATE TABLE def (u VARCHAR(9), h CHAR(40) DEFAULT (SHA(u)))",
  "CREATE TABLE chk (u VARCHAR(9), CONSTRAINT c CHECK (MD5(u) <> ''))",
];
const FUNCTIONAL_INDEX = "CREATE TABLE idx (u VARCHAR(9), KEY i ((MD5(u))))";
const GENERATED = "generated column shop.gen.h, generated column shop.quoted.h";
const WITH_EXPRESSIONS = `constraint shop.chk.c, default of shop.def.h, ${GENERATED}`;
const ALL = `: ${WITH_EXPRESSIONS}, index shop.idx.i (`;

async function start(series: string, folder = "upgraded"): Promise<void> {
  await mysql?.close("SIGTERM");
  mysql = await ExternalTestServer.start(series, { directory: join(directory, folder), port: PORT });
}

async function checkUpgrade(series: string): Promise<string[]> {
  const connection = await mysql.connect();
  const session = { query: async (sql: string) => (await connection.query(sql))[0] };
  const findings = await findUpgradeIncompatibilities(session, series).finally(() => connection.destroy());
  return findings.map(({ message }) => message);
}

async function checkMigration(series: string, databases?: string[]): Promise<readonly string[]> {
  writeFileSync(join(directory, "username"), "mover");
  writeFileSync(join(directory, "password"), "Mover-1");
  const outside = {
    endpoints: [{ host: "127.0.0.1", port: PORT }],
    account: directory,
    verify: "none",
  } as const;
  const destination = { series, databases, lowerCaseTableNames: "0", owner: "app" };
  const server = await ExternalServerSession.connectToAny(outside);
  return (
    await runMigrationPreflight(server, { outside, destination, isOnce: true }).finally(() => server.close())
  ).blockers;
}

afterAll(async () => {
  await mysql.close();
  rmSync(directory, { recursive: true, force: true });
});

test("on 8.0 the checks name what 8.4 and 9.7 break, and nothing else", async () => {
  await start("8.0");
  await mysql.run([
    ...COMMON,
    ...EXPRESSIONS,
    REGISTER_HASHING_COMPONENT,
    FUNCTIONAL_INDEX,
    "CREATE VIEW hashed AS SELECT MD5(u) h FROM fine",
    "CREATE USER legacy@localhost IDENTIFIED WITH mysql_native_password",
    "CREATE USER a_role IDENTIFIED WITH mysql_native_password ACCOUNT LOCK",
    "CREATE PROCEDURE harmless() SELECT 'reset master record'",
    "CREATE DATABASE old",
    "CREATE TABLE old.t (id FLOAT AUTO_INCREMENT PRIMARY KEY)",
    "CREATE PROCEDURE old.p() BEGIN DO 'it''s'; SHOW MASTER STATUS; DO 'x'; END",
    "CREATE EVENT old.e ON SCHEDULE EVERY 1 DAY DISABLE DO PURGE MASTER LOGS BEFORE NOW()",
  ]);
  const findings = await checkUpgrade("8.4");
  await mysql.run(["DROP DATABASE old", "CREATE DATABASE other"]);
  expect
    .soft(findings)
    .toEqual(
      [": old.e, old.p (", ": legacy@localhost (", ": old.t.id ("].map((names) =>
        expect.stringContaining(names),
      ),
    );
  expect(await checkMigration("9.7")).toEqual([expect.stringContaining(ALL)]);
  expect(await checkMigration("9.7", ["other"])).toEqual([]);
  expect(await checkMigration("8.4")).toEqual([]);
});

test("on 8.4 the named account is locked out until the remedy is applied, and the check names the tables", async () => {
  await start("8.4");
  await expect(mysql.connect("legacy")).rejects.toMatchObject({ errno: 1524 });
  await mysql.run(["ALTER USER legacy@localhost IDENTIFIED WITH caching_sha2_password BY ''"]);
  (await mysql.connect("legacy")).destroy();
  expect(await checkUpgrade("8.4")).toEqual([]);
  expect(await checkUpgrade("9.7")).toEqual([expect.stringContaining(ALL)]);
});

test("on 9.7 the named definitions are unusable, the others work, and the check still runs", async () => {
  // MySQL 9.7.4 has crashed while upgrading a data directory with all of these tables.
  await mysql.run(["DROP TABLE shop.quoted, shop.def, shop.chk, shop.idx"]);
  await start("9.7");
  for (const statement of ["TABLE gen", ...EXPRESSIONS, FUNCTIONAL_INDEX])
    await expect.soft(mysql.run(["USE shop", statement]), statement).rejects.toThrow(/disallowed function/);
  await mysql.run(["INSERT INTO shop.fine (u) VALUES ('a')", "TABLE shop.hashed", "CALL shop.harmless()"]);
  expect(await checkUpgrade("9.7")).toEqual([expect.stringContaining(": generated column shop.gen.h (")]);
});

test.each([
  { series: "5.7", statements: COMMON, names: GENERATED },
  { series: "mariadb", statements: [...COMMON, ...EXPRESSIONS], names: WITH_EXPRESSIONS },
])(
  "an older source has its tables named by the migration check: $series",
  async ({ series, statements, names }) => {
    await start(series, series);
    await mysql.run(statements);
    expect(await checkMigration("9.7")).toEqual([expect.stringContaining(`: ${names} (`)]);
  },
);
