/** Statements that exercise every column type and row format, with what a search must report for each. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Each value has a length that a wrong size for its type would misread. */
const COLUMNS: readonly (readonly [type: string, value: string])[] = [
  ...["TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT", "FLOAT", "DOUBLE"].map(
    (type) => [type, "-7"] as const,
  ),
  ...["DECIMAL(65,30)", "DECIMAL(10,3)", "DECIMAL(9,0)", "DECIMAL(4,4)"].map(
    (type) => [type, "0.1234"] as const,
  ),
  ...["BIT(1)", "BIT(8)", "BIT(17)", "BIT(64)"].map((type) => [type, "1"] as const),
  ["DATE", "'2026-11-21'"],
  ["YEAR", "2026"],
  ...["TIME", "DATETIME", "TIMESTAMP"].flatMap((type) =>
    [0, 1, 4, 6].map((digits) => [`${type}(${digits})`, "'2026-11-21 09:41:07'"] as const),
  ),
  ...["CHAR(5)", "CHAR(64)", "CHAR(255)", "BINARY(255)", "VARCHAR(63)", "VARCHAR(64)", "VARBINARY(255)"].map(
    (type) => [type, "'é€'"] as const,
  ),
  ...["TINY", "", "MEDIUM", "LONG"].flatMap((size) =>
    ["BLOB", "TEXT"].map((type) => [`${size}${type}`, "REPEAT('x', 20)"] as const),
  ),
  ["ENUM('a','b')", "'b'"],
  [`ENUM(${Array.from({ length: 300 }, (_, at) => `'${at}e'`).join()})`, "'299e'"],
  ["SET('a','b')", "'a,b'"],
  [`SET(${Array.from({ length: 40 }, (_, at) => `'${at}s'`).join()})`, "'39s'"],
  ["JSON", `'{"a": [1, 2]}'`],
  ["GEOMETRY", "ST_GeomFromText('LINESTRING(0 0, 1 1)')"],
  ["POINT", "POINT(1, 2)"],
];
const VALUES = COLUMNS.map(([, value]) => value).join(", ");
const NULLS = COLUMNS.map(([, value], at) => (at % 3 === 0 ? "NULL" : value)).join(", ");
const DOCUMENT = `JSON_OBJECT('n', 1, 'text', REPEAT('x', 100), 'tags', JSON_ARRAY('a', 'b'), 'ids', JSON_ARRAY(1, 2))`;
const ARRAY_INDEXES = [
  "tags' AS CHAR(8)",
  "ids' AS UNSIGNED",
  "ids' AS DECIMAL(9,2)",
  "days' AS DATETIME(3)",
  "days' AS DATE",
]
  .map((cast) => `KEY ((CAST(c->'$.${cast} ARRAY)))`)
  .join(", ");

/** The statements of one session, and the end of the line for each transaction that they commit. */
export const LOGGED_CHANGES: readonly (readonly [sql: string, ...lines: (string | RegExp)[]])[] = [
  ["CREATE DATABASE lab", "CREATE DATABASE lab (in lab)"],
  ["USE lab"],
  [
    `CREATE TABLE types (id INT PRIMARY KEY, ${COLUMNS.map(([type], at) => `c${at} ${type}`).join(", ")})`,
    /^CREATE TABLE types \(id INT PRIMARY KEY, c0 TINYINT.* … \(in lab\)$/,
  ],
  [`INSERT INTO types VALUES (1, ${VALUES}), (2, ${NULLS}), (3, ${VALUES})`, "insert lab.types (3 rows)"],
  ["UPDATE types SET c0 = 1", "update lab.types (3 rows)"],
  ["SET binlog_row_image = NOBLOB"],
  ["UPDATE types SET c0 = 2 WHERE id > 1", "update lab.types (2 rows)"],
  ["SET binlog_row_image = MINIMAL"],
  ["UPDATE types SET c0 = NULL, c30 = 'y'", "update lab.types (3 rows)"],
  ["INSERT INTO types (id) VALUES (4), (5)", "insert lab.types (2 rows)"],
  ["DELETE FROM types WHERE id > 3", "delete lab.types (2 rows)"],
  ["SET binlog_row_image = FULL, binlog_row_value_options = PARTIAL_JSON"],
  [
    `CREATE TABLE docs (id INT PRIMARY KEY, ${[..."abcdefghi"].map((name) => `${name} JSON`).join(", ")})`,
    /^CREATE TABLE docs/,
  ],
  [
    `INSERT INTO docs (id, b, i) VALUES ${[1, 2, 3].map((id) => `(${id}, ${DOCUMENT}, ${DOCUMENT})`).join()}`,
    "insert lab.docs (3 rows)",
  ],
  ["UPDATE docs SET i = JSON_SET(i, '$.n', 2)", "update lab.docs (3 rows)"],
  ["SET binlog_row_image = MINIMAL"],
  ["UPDATE docs SET b = JSON_REMOVE(b, '$.n'), a = '[]'", "update lab.docs (3 rows)"],
  ["SET binlog_row_image = FULL"],
  [
    `CREATE TABLE indexed (id INT PRIMARY KEY, c JSON, d JSON, e VARCHAR(300), ${ARRAY_INDEXES}, KEY ((id + 1)))`,
    /^CREATE TABLE indexed/,
  ],
  [
    `INSERT INTO indexed VALUES (1, ${DOCUMENT}, ${DOCUMENT}, 'x'), (2, ${DOCUMENT}, ${DOCUMENT}, 'y')`,
    "insert lab.indexed (2 rows)",
  ],
  ["UPDATE indexed SET d = JSON_SET(d, '$.n', 2)", "update lab.indexed (2 rows)"],
  ["SET binlog_row_value_options = '', binlog_transaction_compression = ON"],
  ["BEGIN"],
  ["DELETE FROM types WHERE id < 3"],
  ["SAVEPOINT half"],
  ["UPDATE docs SET a = NULL"],
  ["COMMIT", "delete lab.types (2 rows), update lab.docs (3 rows)"],
  [
    "INSERT INTO docs (id, a) VALUES (4, JSON_ARRAY(REPEAT('x', 600000))), (5, '1')",
    "insert lab.docs (2 rows)",
  ],
  ["SET binlog_transaction_compression = OFF, binlog_rows_query_log_events = ON"],
  ["CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2", /^CREATE TABLE parts/],
  ["INSERT INTO parts VALUES (1), (2), (3)", "insert lab.parts (3 rows)"],
  ["UPDATE parts SET id = id + 11", "update lab.parts (3 rows)"],
  [
    "CREATE TABLE copy (PRIMARY KEY (id)) SELECT id FROM parts",
    /^CREATE TABLE `copy` .*, insert lab.copy \(3 rows\)$/,
  ],
  ["XA START 'x'"],
  ["DELETE FROM copy LIMIT 1"],
  ["XA END 'x'"],
  ["XA PREPARE 'x'", "delete lab.copy (1 row)"],
  ["XA COMMIT 'x'"],
  [
    "CREATE USER bob@'%' IDENTIFIED BY 'secret-1'",
    /^CREATE USER 'bob'@'%' IDENTIFIED WITH '\*\*\*' AS '\*\*\*'/,
  ],
  [
    "CREATE PROCEDURE reset() /* secret-2 */ ALTER USER bob IDENTIFIED BY 'secret-3'",
    /PROCEDURE `reset`\(\) ALTER USER bob IDENTIFIED BY '\*\*\*' \(in lab\)$/,
  ],
  ["SET sql_mode = 'ANSI_QUOTES'"],
  ['TRUNCATE "copy"', 'TRUNCATE "copy" (in lab)'],
  ["RENAME TABLE copy TO `café`", "RENAME TABLE copy TO `café` (in lab)"],
  ["DROP TABLE `café`, parts", 'DROP TABLE "café","parts" (in lab)'],
  ["DROP DATABASE lab", "DROP DATABASE lab (in lab)"],
];

/** The binary log that MySQL 9.7.4 wrote for LOGGED_CHANGES. */
export const readLoggedChangesBinlog = (): Buffer =>
  readFileSync(join(__dirname, "../../lib/binlogSearch/testdata/changes.000001"));
