/**
 * The upgrade check's Job against real servers. The data is upgraded afterwards, which shows that the objects
 * that the check lets through do not stop the new version.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { SchemaCheckJobConfig, SchemaCheckResult } from "../../../../api/wire/upgradeCheck";
import { SCHEMA_CHECK_PRIVILEGES } from "../../../../capabilities/operations/schemaCheckJob";
import { bundlePodPrograms } from "../../../../scripts/images/bundle";
import { startBackupJobProcess, writeMysqldWrapperScript } from "../../../kit/backup/backupJob";
import { prepareMysqlPackage } from "../../../kit/process/mysqlPackage";
import { ExternalTestServer } from "../../../kit/migration/externalServer";

const PORT = 29_585;
const directory = mkdtempSync(join(tmpdir(), "schema-check-"));
let mysql: ExternalTestServer;

const COMPATIBLE = [
  "CREATE DATABASE shop",
  "USE shop",
  "CREATE TABLE parent (id INT PRIMARY KEY, code INT, `qualify` TEXT, KEY (code), FULLTEXT (`qualify`) WITH PARSER ngram) CHARSET utf8mb3",
  "CREATE TABLE child (code INT, FOREIGN KEY (code) REFERENCES parent (code))",
  "CREATE TABLESPACE common",
  "CREATE TABLE shared (id INT PRIMARY KEY) TABLESPACE common",
  "CREATE TABLE ranges (id INT PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (9))",
  "CREATE VIEW hashed AS SELECT MD5(qualify) tablesample FROM parent",
  "CREATE FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN 2 * n",
  "CREATE SQL SECURITY INVOKER VIEW doubled AS SELECT twice(id) n FROM parent",
  "CREATE PROCEDURE advice() SELECT 'reset master record', 'run SHOW MASTER STATUS'",
  "CREATE DEFINER=departed PROCEDURE orphan() SELECT 1",
  "CREATE TRIGGER fill BEFORE INSERT ON parent FOR EACH ROW SET NEW.qualify = SHA1(NEW.id)",
  "CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE ON SLAVE DO CALL advice()",
  "CREATE TABLE dropped (id INT)",
  "CREATE VIEW stale AS SELECT id FROM dropped",
  "DROP TABLE dropped",
  "SET sql_mode = ''",
  "CREATE TABLE zero (day DATE NOT NULL DEFAULT '0000-00-00')",
];
const WARNINGS = [
  /^The table shop\.parent keeps working.*child_ibfk_1/,
  /^The view shop\.stale was not checked/,
];

async function start(series: string): Promise<void> {
  await mysql?.close("SIGTERM");
  mysql = await ExternalTestServer.start(series, { directory: join(directory, "server"), port: PORT });
}

async function runCheck(series: string, binary = series): Promise<unknown> {
  const data = mkdtempSync(join(directory, "job-"));
  const config: SchemaCheckJobConfig = {
    series,
    data,
    mysqld: [writeMysqldWrapperScript(data, prepareMysqlPackage(binary))],
    source: {
      endpoints: [{ host: "127.0.0.1", port: PORT }],
      account: directory,
      verify: "ca",
      ca: mysql.ca,
    },
  };
  return (await startBackupJobProcess(data, "upgrade-check", config).exit).result;
}

const matchResult = (problems: readonly RegExp[]): SchemaCheckResult => ({
  problems: problems.map((text) => expect.stringMatching(text)),
  warnings: WARNINGS.map((text) => expect.stringMatching(text)),
  omitted: 0,
});

beforeAll(async () => {
  await bundlePodPrograms();
  writeFileSync(join(directory, "username"), "checker");
  writeFileSync(join(directory, "password"), "Checker-1");
  await start("8.0");
  await mysql.run([
    "CREATE USER checker IDENTIFIED BY 'Checker-1'",
    `GRANT ${SCHEMA_CHECK_PRIVILEGES.join()} ON *.* TO checker`,
    ...COMPATIBLE,
  ]);
});
afterAll(async () => {
  await mysql.close();
  rmSync(directory, { recursive: true, force: true });
});

test("MySQL 8.4 names every definition that it rejects, in one run", async () => {
  await mysql.run([
    "CREATE DATABASE old",
    "USE old",
    "CREATE TABLE floating (id FLOAT AUTO_INCREMENT PRIMARY KEY)",
    "CREATE TABLE prefixed (a VARCHAR(99), b INT, PRIMARY KEY (a(10), b)) PARTITION BY KEY () PARTITIONS 2",
    "CREATE TABLE plain (id INT)",
    "CREATE PROCEDURE reserved() SELECT qualify FROM shop.parent",
    "CREATE PROCEDURE waits() DO WAIT_UNTIL_SQL_THREAD_AFTER_GTIDS('')",
    "CREATE VIEW spaces AS SELECT tablespace_name FROM information_schema.tablespaces",
    "CREATE TRIGGER sampled BEFORE INSERT ON plain FOR EACH ROW SET @n = (SELECT 1 AS tablesample)",
    "CREATE EVENT purges ON SCHEDULE EVERY 1 DAY DISABLE DO PURGE MASTER LOGS BEFORE NOW()",
  ]);
  const result = await runCheck("8.4");
  await mysql.run(["DROP DATABASE old"]);
  expect(result).toEqual(
    matchResult([
      /^The table old\.floating /,
      /^The table old\.prefixed /,
      /^The procedure old\.reserved .*backticks.*QUALIFY/,
      /^The view old\.spaces /,
      /^The trigger old\.sampled .*TABLESAMPLE/,
      /^The event old\.purges /,
      /^The procedure old\.waits calls WAIT_UNTIL_SQL_THREAD_AFTER_GTIDS/,
    ]),
  );
});

test("an image of another series is refused", async () => {
  expect(await runCheck("8.4", "8.0")).toEqual({ error: expect.stringContaining("MySQL 8.0.33, not 8.4") });
});

test("MySQL 8.4 opens what the check passed, and MySQL 9.7 names what it rejects", async () => {
  await start("8.4");
  await mysql.run([
    "USE shop",
    "INSERT INTO parent (id, code) VALUES (1, 1)",
    "INSERT INTO child VALUES (1)",
    "CALL advice()",
    "CREATE TABLE digests (u VARCHAR(9), h CHAR(32) AS (MD5(u)))",
    "CREATE PROCEDURE reserved() SELECT 1 AS library",
  ]);
  expect(await runCheck("9.7")).toEqual(
    matchResult([/^The table shop\.digests .*MD5/, /^The procedure shop\.reserved .*LIBRARY/]),
  );
});
