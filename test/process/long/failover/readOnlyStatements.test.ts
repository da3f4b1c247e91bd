/**
 * Runs MySQL's statements on a replica with all privileges that an account can be given, and checks that
 * whatever reaches the binary log is recognised as harmless (mysql.md, Statements that a read-only server logs).
 */
import { execFile } from "node:child_process";
import { afterAll, beforeAll, expect, test } from "vitest";
import { findHarmlessGtids, type BinlogOwner } from "../../../../agent/binlog/harmless";
import { filterGtidSet, formatGtidSet, parseGtidSet, subtractGtidSet } from "../../../../api/mysql/gtid";
import { validateGrants } from "../../../../webhooks/mysqluser/grants";
import { MysqldLab, type LabMember } from "../../../kit/lab/mysqldLab";
import { startSemiSyncPair } from "../../../kit/lab/semiSyncPair";
import { buildMysqlProgramCommand, TESTED_MYSQL_SERIES } from "../../../kit/process/mysqlPackage";
import { openConnection } from "../../../kit/process/query";
import { waitUntil } from "../../../kit/waits";

const SCHEMA = [
  "CREATE TABLE app.v (id INT PRIMARY KEY, n INT, s TEXT, FULLTEXT (s))",
  "INSERT INTO app.v VALUES (1, 1, 'one')",
  "CREATE TABLE app.p (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2",
  "CREATE TABLE app.m (id INT PRIMARY KEY) ENGINE=MEMORY",
  "CREATE VIEW app.w AS SELECT 1 one",
  "CREATE PROCEDURE app.flushes() BEGIN FLUSH STATUS; FLUSH TABLES v; END",
  "CREATE PROCEDURE app.analyses() ANALYZE TABLE v",
  "CREATE PROCEDURE app.writes() INSERT INTO t VALUES (1)",
  "CREATE FUNCTION app.fills() RETURNS INT DETERMINISTIC BEGIN INSERT INTO tmp VALUES (9, 9); RETURN 1; END",
  "CREATE EVENT app.e ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1",
  "CREATE USER other",
  "CREATE ROLE reader",
  "CREATE DATABASE x; CREATE TABLE x.p (id INT PRIMARY KEY); XA START 'primary'; INSERT INTO x.p VALUES (1); XA END 'primary'; XA PREPARE 'primary'",
];

/** Each script runs on its own connection, and continues after errors. */
const splitScripts = (text: string): string[] => text.trim().split(/\n| \| /);
const TEMPORARY = "CREATE TEMPORARY TABLE tmp (id INT PRIMARY KEY, n INT)";

const onTemporaryTable = (text: string): string[] =>
  splitScripts(text).map((script) => `${TEMPORARY}; ${script}`);
/** The privilege REPLICATION_APPLIER allows this. */
const nextGtid = (number: number): string =>
  `SET gtid_next = 'aaaaaaaa-0000-4000-8000-000000000000:${number}'`;

const LOGGED = [
  ...splitScripts(`
FLUSH STATUS | FLUSH PRIVILEGES | FLUSH TABLES | FLUSH TABLE v, app.t | FLUSH TABLES absent
FLUSH ENGINE LOGS | FLUSH ERROR LOGS | FLUSH GENERAL LOGS | FLUSH SLOW LOGS | FLUSH RELAY LOGS
FLUSH RELAY LOGS FOR CHANNEL '' | FLUSH OPTIMIZER_COSTS | FLUSH USER_RESOURCES | FLUSH STATUS, PRIVILEGES, SLOW LOGS
fLuSh\tstatus | /* a */ FLUSH/**/STATUS -- b | /*!40101 FLUSH */ /*!STATUS*/ | /*!99999 DROP */ FLUSH STATUS
/*!99999 a /* b */ c */ FLUSH STATUS | /* a /* b */ FLUSH STATUS | /*+ a */ FLUSH STATUS | /*M! DROP */ FLUSH STATUS | DO 1;FLUSH STATUS;FLUSH TABLES;DO 2
SET NAMES gbk; /* 表 */ FLUSH TABLES \`表表\` | SET NAMES latin1; FLUSH TABLES \`é\` | SET sql_mode = 'ANSI'; FLUSH TABLES "v"
PREPARE s FROM 'FLUSH STATUS'; EXECUTE s | BEGIN; SELECT * FROM v; FLUSH STATUS | SET autocommit = 0; FLUSH PRIVILEGES
SET insert_id = 5; DO RAND(), LAST_INSERT_ID(), @a; FLUSH STATUS
CALL flushes() | ANALYZE TABLE absent | ANALYZE TABLE w | REPAIR TABLE v | REPAIR TABLE absent | REPAIR TABLE mysql.slow_log
ANALYZE TABLE v UPDATE HISTOGRAM ON n | ANALYZE TABLE v DROP HISTOGRAM ON n
${nextGtid(1)}; BEGIN; COMMIT | ${nextGtid(2)}; FLUSH STATUS | ${nextGtid(3)}; ${TEMPORARY}
`),
  ...onTemporaryTable(`
ANALYZE TABLE tmp | OPTIMIZE TABLE tmp | REPAIR TABLE tmp | ANALYZE TABLE tmp UPDATE HISTOGRAM ON n
ALTER TABLE tmp ANALYZE PARTITION ALL | ALTER TABLE app.tmp OPTIMIZE PARTITION ALL | ALTER TABLE \`tmp\` REPAIR PARTITION ALL
`),
  "# a\n-- b\nFLUSH\r\nSTATUS",
  ...(TESTED_MYSQL_SERIES === "8.0" ? ["FLUSH HOSTS"] : []),
];

const REJECTED_OR_UNLOGGED = [
  ...splitScripts(`
FLUSH LOGS | FLUSH BINARY LOGS | FLUSH STATUS, BINARY LOGS | FLUSH LOCAL STATUS | FLUSH NO_WRITE_TO_BINLOG TABLES
FLUSH TABLES WITH READ LOCK | FLUSH TABLES v WITH READ LOCK | FLUSH TABLES v FOR EXPORT
CALL analyses() | CALL writes() | ANALYZE TABLE v | ANALYZE TABLES v, t | ANALYZE LOCAL TABLE v
OPTIMIZE TABLE v | OPTIMIZE TABLE absent | CHECK TABLE v | CHECKSUM TABLE v
ALTER TABLE p ANALYZE PARTITION p0 | ALTER TABLE p OPTIMIZE PARTITION p0 | ALTER TABLE p REPAIR PARTITION p0
ALTER TABLE p CHECK PARTITION p0 | ALTER TABLE p TRUNCATE PARTITION p0 | CACHE INDEX v IN default | LOAD INDEX INTO CACHE v
BEGIN; COMMIT | BEGIN; SAVEPOINT a; ROLLBACK TO a; COMMIT | SELECT * FROM v FOR UPDATE | LOCK TABLES v WRITE | HANDLER v OPEN
XA START 'a'; XA END 'a'; XA COMMIT 'a' ONE PHASE | XA START 'b'; XA END 'b'; XA ROLLBACK 'b'
XA START 'c'; XA END 'c'; XA PREPARE 'c'; XA COMMIT 'c' | XA START 'd'; SELECT * FROM v; XA END 'd'; XA PREPARE 'd'; XA ROLLBACK 'd'
ALTER INSTANCE ROTATE INNODB MASTER KEY | ALTER INSTANCE ROTATE BINLOG MASTER KEY | ALTER INSTANCE RELOAD TLS | ALTER INSTANCE RELOAD KEYRING
LOCK INSTANCE FOR BACKUP | SELECT * FROM m | SELECT * FROM information_schema.tables
DROP TABLE IF EXISTS absent | DROP TEMPORARY TABLE IF EXISTS absent | DROP VIEW IF EXISTS absent | DROP DATABASE IF EXISTS absent
DROP PROCEDURE IF EXISTS absent | DROP FUNCTION IF EXISTS absent | DROP TRIGGER IF EXISTS absent | DROP EVENT IF EXISTS absent
DROP USER IF EXISTS absent | DROP ROLE IF EXISTS absent | DROP SERVER IF EXISTS absent | DROP LIBRARY IF EXISTS absent
DROP SPATIAL REFERENCE SYSTEM IF EXISTS 99999 | ALTER USER IF EXISTS absent ACCOUNT LOCK | REVOKE IF EXISTS SELECT ON *.* FROM absent IGNORE UNKNOWN USER
CREATE DATABASE IF NOT EXISTS app | CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY) | CREATE USER IF NOT EXISTS other
CREATE ROLE IF NOT EXISTS reader | CREATE PROCEDURE IF NOT EXISTS writes() DO 1 | CREATE EVENT IF NOT EXISTS e ON SCHEDULE EVERY 1 DAY DO DO 1
ALTER DATABASE app READ ONLY = 0 | ALTER EVENT e DISABLE | ALTER PROCEDURE writes COMMENT 'a' | ALTER VIEW w AS SELECT 2 | ALTER TABLE v
CREATE INDEX i ON v (n) | CREATE TRIGGER g BEFORE INSERT ON v FOR EACH ROW DO 1 | RENAME TABLE v TO u | TRUNCATE v
CREATE TABLESPACE s | CREATE UNDO TABLESPACE u ADD DATAFILE 'u.ibu' | ALTER TABLESPACE mysql ENCRYPTION 'Y' | ALTER UNDO TABLESPACE innodb_undo_001 SET ACTIVE
SET PASSWORD FOR other = 'a' | SET DEFAULT ROLE NONE TO other | SET ROLE ALL | GRANT reader TO other | GRANT USAGE ON *.* TO other | RENAME USER other TO another
CREATE RESOURCE GROUP g TYPE = USER | SET RESOURCE GROUP USR_default | INSTALL COMPONENT 'file://component_log_sink_json' | UNINSTALL PLUGIN absent
INSERT INTO t VALUES (1) | REPLACE INTO t SELECT 1 WHERE FALSE | UPDATE v SET n = n | UPDATE v, t SET n = 1 WHERE FALSE | DELETE FROM t
TRUNCATE performance_schema.events_statements_summary_by_digest | TRUNCATE performance_schema.host_cache | TRUNCATE mysql.slow_log
UPDATE performance_schema.setup_consumers SET enabled = enabled | CALL sys.ps_truncate_all_tables(FALSE)
CREATE SERVER s FOREIGN DATA WRAPPER mysql OPTIONS (USER 'a') | ALTER USER USER() DISCARD OLD PASSWORD
CREATE TEMPORARY TABLE a LIKE t | CREATE TEMPORARY TABLE a SELECT * FROM t | CREATE TEMPORARY TABLE a (id INT PRIMARY KEY) ENGINE=MEMORY; DELETE FROM a
`),
  ...onTemporaryTable(`
OPTIMIZE TABLE tmp, v | ALTER TABLE tmp DISCARD TABLESPACE | ALTER TABLE tmp TRUNCATE PARTITION ALL | ALTER TABLE tmp CHECK PARTITION ALL
INSERT INTO tmp VALUES (1, 1); UPDATE tmp, v SET tmp.n = 2; DELETE FROM tmp | TRUNCATE tmp | SELECT fills()
ALTER TABLE tmp ADD c INT | ALTER TABLE tmp RENAME other | ALTER TABLE tmp | ALTER TABLE tmp DISABLE KEYS | CREATE INDEX i ON tmp (n); DROP INDEX i ON tmp
DROP TABLE tmp | DROP TABLE IF EXISTS tmp, absent | BEGIN; DROP TEMPORARY TABLE tmp; ROLLBACK | DROP VIEW IF EXISTS tmp | CREATE TABLE a LIKE tmp
XA START 'e'; INSERT INTO tmp VALUES (1, 1); XA END 'e'; XA COMMIT 'e' ONE PHASE
`),
];

const USER = { user: "privileged", password: "privileged-pw" };

let lab: MysqldLab;
let leader: LabMember;
let replica: LabMember;
let leaderUuid: string;

beforeAll(async () => {
  lab = await MysqldLab.open({ encryptionKey: "0123456789abcdef".repeat(4) });
  ({ leader, replica } = await startSemiSyncPair(lab));
  leaderUuid = await leader.uuid();
  const privileges = (await leader.sql("SHOW PRIVILEGES"))
    .map((row) => String(row["Privilege"]))
    .filter(isGrantable);
  await leader.sql(`CREATE USER ${USER.user} IDENTIFIED BY '${USER.password}'`);
  await leader.sql(`GRANT ${privileges.join(", ")} ON *.* TO ${USER.user}`);
  for (const script of SCHEMA) expect(await runScript(leader, [script])).toEqual([]);
  await waitUntil("the schema on the replica", async () => (await replica.sql("XA RECOVER")).length > 0);
  await replica.sql("SET GLOBAL offline_mode = OFF, GLOBAL binlog_transaction_compression = ON");
}, 300_000);
afterAll(() => lab.close());

function isGrantable(privilege: string): boolean {
  const change = { next: { spec: { grants: [{ scope: "*.*", privileges: [privilege] }] } } };
  return privilege !== "Proxy" && validateGrants(change as Parameters<typeof validateGrants>[0]).length === 0;
}

/** Returns the errors. */
async function runScript(member: LabMember, statements: readonly string[]): Promise<string[]> {
  const socketPath = member.options.paths.socket;
  const connection = await openConnection({ ...USER, socketPath, database: "app", multipleStatements: true });
  const errors: string[] = [];
  for (const sql of statements)
    await connection.query({ sql, timeout: 20_000 }).catch((error: unknown) => errors.push(String(error)));
  connection.destroy();
  return errors;
}

const getServer = ({ mysql }: LabMember): BinlogOwner => (mysql as unknown as { server: BinlogOwner }).server;

/** Judges what the replica logs by itself during `work`. */
async function judge(work: () => Promise<unknown>): Promise<"unlogged" | "harmless" | "real"> {
  const before = parseGtidSet(await replica.executedGtids());
  await work();
  const added = subtractGtidSet(parseGtidSet(await replica.executedGtids()), before);
  const gtids = formatGtidSet(filterGtidSet(added, (uuid) => uuid !== leaderUuid));
  if (gtids === "") return "unlogged";
  return (await findHarmlessGtids(getServer(replica), gtids)) === gtids ? "harmless" : "real";
}
const judgeScript = (script: string) => judge(() => runScript(replica, script.split("; ")));

test.each(LOGGED)("a read-only server logs %j, which is harmless", async (script) => {
  expect(await judgeScript(script)).toBe("harmless");
});

test.each(REJECTED_OR_UNLOGGED)("a read-only server does not log %j", async (script) => {
  expect(await judgeScript(script)).toBe("unlogged");
});

test.each([
  ["refresh", "unlogged"],
  ["flush-logs", "unlogged"],
  ["flush-threads", "unlogged"],
  ["flush-status", "harmless"],
  ["flush-tables", "harmless"],
  ["reload", "harmless"],
])("mysqladmin %s is %s", async (command, verdict) => {
  // Later clients no longer send COM_REFRESH, and later servers may reject it.
  const [program, ...leading] = buildMysqlProgramCommand("usr/bin/mysqladmin", "8.0");
  const login = [
    `--socket=${replica.options.paths.socket}`,
    `--user=${USER.user}`,
    `--password=${USER.password}`,
  ];
  const run = () =>
    new Promise((resolve) => execFile(program, [...leading, "--no-defaults", ...login, command], resolve));
  expect(await judge(run)).toBe(verdict);
});

test("ending the primary's prepared XA transaction on a replica is a real change", async () => {
  expect(await judgeScript("XA COMMIT 'primary'")).toBe("real");
});

test.each([
  "INSERT INTO app.t VALUES (7)",
  "/*!99999 FLUSH STATUS */ CREATE DATABASE a",
  "/*!99999 /* a */ FLUSH STATUS */ CREATE DATABASE b",
  "/*M! FLUSH STATUS */ CREATE DATABASE c",
  "# a\rFLUSH STATUS\nCREATE DATABASE d",
])("%j on a writable replica is a real change", async (sql) => {
  await replica.sql("SET GLOBAL super_read_only = OFF");
  expect(await judge(() => replica.sql(sql))).toBe("real");
  await replica.sql("SET GLOBAL super_read_only = ON");
});

test("a statement is found in an earlier log, but not in a purged one", async () => {
  expect(await judgeScript("FLUSH STATUS; FLUSH BINARY LOGS; FLUSH STATUS")).toBe("harmless");
  const purge = async (): Promise<void> => {
    await runScript(replica, ["FLUSH STATUS", "FLUSH BINARY LOGS"]);
    await replica.sql("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY");
  };
  expect(await judge(purge)).toBe("real");
});
