import { expect, test } from "vitest";
import { BINLOG_EVENT } from "../../api/mysql/binlog";
import { buildBinlogEvent } from "./events";
import {
  EncryptingEventFilter,
  encryptNewMysqlTable,
  forceEncryption,
  replacePlainTextClauses,
} from "./forceEncryption";

test.each([
  [
    "CREATE DATABASE d /*!80016 DEFAULT ENCRYPTION='N' */",
    "CREATE DATABASE d /*!80016 DEFAULT ENCRYPTION='Y' */",
  ],
  ['alter schema encryption "n"', "alter schema encryption 'Y'"],
  ["ALTER TABLESPACE s ENCRYPTION = 'N'", "ALTER TABLESPACE s ENCRYPTION = 'Y'"],
  ["ALTER TABLE t ENCRYPTION=''", "ALTER TABLE t ENCRYPTION='Y'"],
  [
    "CREATE TABLE t (a CHAR(1)) TABLESPACE `innodb_system`, ENCRYPTION='N'",
    "CREATE TABLE t (a CHAR(1)) TABLESPACE innodb_file_per_table, ENCRYPTION='Y'",
  ],
])("encrypts %s", (sql, expected) => {
  expect(replacePlainTextClauses(sql)).toBe(expected);
});

test.each([
  "CREATE TABLE t (encryption CHAR(1), CHECK (encryption = 'N')) COMMENT 'ENCRYPTION=''N'''",
  "CREATE TABLE t SELECT * FROM u WHERE encryption = 'N'",
  "ALTER TABLE t CHANGE encryption n INT",
  "CREATE VIEW v AS SELECT 1 FROM u WHERE encryption = 'N'",
  "UPDATE t SET encryption = 'N'",
])("keeps %s", (sql) => {
  expect(replacePlainTextClauses(sql)).toBe(sql);
});

// The bar marks where the clause belongs.
test.each([
  { database: "mysql", sql: "CREATE TABLE t (a CHAR(1) DEFAULT ')')|ENGINE=InnoDB" },
  { database: "", sql: "create table if not exists `mysql` . t (a INT)| PARTITION BY HASH (a)" },
  { database: "mysql", sql: "CREATE TABLE shop.t (a INT)" },
  { database: "shop", sql: "CREATE TABLE mysql (a INT)" },
  { database: "mysql", sql: "CREATE TABLE t (LIKE u)" },
  { database: "mysql", sql: "CREATE TABLE IF NOT EXISTS general_log (a INT NOT NULL) ENGINE=CSV" },
])("adds a clause only to a new InnoDB table in the mysql database: $sql", ({ database, sql }) => {
  expect(encryptNewMysqlTable(sql.replace("|", ""), database)).toBe(sql.replace("|", " ENCRYPTION='Y' "));
});

const HEAD = { serverId: 1, position: 100 };

function buildStatement(variables: readonly number[], sql: string): Buffer {
  const fixed = Buffer.alloc(13);
  fixed.writeUInt16LE(variables.length, 11);
  const body = Buffer.concat([fixed, Buffer.from([...variables, 0]), Buffer.from(sql, "latin1")]);
  return buildBinlogEvent({ ...HEAD, type: BINLOG_EVENT.query }, body);
}

/** Flags, catalog, time zone, invoker, two databases and a transaction ID, all containing the wanted code. */
const OTHER_VARIABLES = [
  ...[0, 20, 0, 20, 0],
  ...[6, 2, 20, 0],
  ...[5, 1, 20],
  ...[11, 1, 20, 2, 20, 0],
  ...[12, 2, 20, 0, 20, 0],
  ...[17, 20, 0, 0, 0, 0, 0, 20, 0],
];

test("turns on default_table_encryption, and changes no other byte but the checksum", () => {
  const build = (value: number) =>
    buildStatement([...OTHER_VARIABLES, 20, value], "CREATE DATABASE `gr\xf6\xdfe`");
  expect(forceEncryption(build(0))).toEqual(build(1));
  const without = buildStatement(OTHER_VARIABLES, "CREATE DATABASE d");
  expect(forceEncryption(without)).toBe(without);
});

test("finds a clause after a backslash under NO_BACKSLASH_ESCAPES", () => {
  const build = (value: string) =>
    buildStatement([1, 0, 0, 0x10, 0, 0, 0, 0, 0], `ALTER TABLE t COMMENT 'c:\\' ENCRYPTION='${value}'`);
  expect(forceEncryption(build("N"))).toEqual(build("Y"));
});

test.each([1, 7, 19, 1_000])("filters a stream in chunks of %i bytes", (size) => {
  const rows = buildBinlogEvent(
    { ...HEAD, type: BINLOG_EVENT.insert },
    Buffer.from("ALTER TABLE t ENCRYPTION=''"),
  );
  const build = (value: string) =>
    Buffer.concat([rows, buildStatement([], `ALTER TABLE t ENCRYPTION='${value}'`), rows]);
  const [input, filter] = [build(""), new EncryptingEventFilter()];
  const output: Buffer[] = [];
  for (let at = 0; at < input.length; at += size) output.push(filter.filter(input.subarray(at, at + size)));
  expect(Buffer.concat(output)).toEqual(build("Y"));
  expect(filter.addedBytes).toBe(1);
});
