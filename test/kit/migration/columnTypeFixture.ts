/** Tables with every type of column and every shape of key, and statements that change their rows. */

const COLUMNS: Readonly<Record<string, readonly [first: string, second: string]>> = {
  TINYINT: ["-128", "127"],
  "SMALLINT UNSIGNED": ["65535", "1"],
  MEDIUMINT: ["-8388608", "7"],
  "BIGINT UNSIGNED": ["18446744073709551615", "0"],
  FLOAT: ["16777215", "0.1"],
  DOUBLE: ["1e-300", "0.30000000000000004"],
  "DECIMAL(65,30)": ["-12345678901234567890.123456789012345678901234567891", "1"],
  "DECIMAL(7,0)": ["9999999", "-1"],
  "DECIMAL(10,2)": ["0.01", "5.5"],
  "BIT(1)": ["1", "0"],
  "BIT(16)": ["65535", "256"],
  "BIT(61)": ["12345678901234", "1"],
  DATE: ["'2026-02-28'", "'1000-01-01'"],
  YEAR: ["2155", "1901"],
  TIME: ["'-838:59:59'", "'00:00:01'"],
  "TIME(3)": ["'-01:02:03.456'", "'10:00:00.001'"],
  DATETIME: ["'9999-12-31 23:59:59'", "'2000-01-01'"],
  "DATETIME(6)": ["'2026-01-01 01:02:03.123456'", "'2001-01-01'"],
  "TIMESTAMP(1)": ["'2026-03-29 02:30:00.5'", "'1999-01-01'"],
  "CHAR(3) CHARACTER SET latin1": ["'äö'", "''"],
  "CHAR(64)": ["REPEAT('𝄞', 64)", "'x'"],
  "CHAR(255)": ["REPEAT('𝄞', 255)", "'y'"],
  "BINARY(4)": ["x'00ff0027'", "x'5c'"],
  "VARCHAR(63)": ["REPEAT('𝄞', 63)", "'it''s'"],
  "VARCHAR(64)": ["REPEAT('𝄞', 64)", "'\\\\'"],
  "VARBINARY(300)": ["REPEAT(x'fe', 300)", "x''"],
  TINYBLOB: ["x'00'", "REPEAT('a', 255)"],
  TEXT: ["REPEAT('ü', 9000)", "''"],
  MEDIUMBLOB: ["REPEAT(x'01', 70000)", "'b'"],
  LONGTEXT: ["'c'", "REPEAT('d', 400000)"],
  "ENUM('a','b')": ["'a'", "'b'"],
  "SET('a','b','c','d','e','f','g','h','i')": ["'a,i'", "''"],
  JSON: [`'{"a": [1, 2.5, null], "b": "ü"}'`, "'[]'"],
  GEOMETRY: ["ST_GeomFromText('LINESTRING(0 0, 1.5 2)')", "POINT(1, 2)"],
};

const all = Object.entries(COLUMNS).map(([type, values], at) => ({ name: `c${at}`, type, values }));
const row = (id: number, valueIndex: 0 | 1): string =>
  `(${id}, ${all.map(({ values }) => values[valueIndex]).join(", ")})`;

/** Creates and fills the tables in the session's default database. */
export const CREATE_ALL_TYPE_TABLES: readonly string[] = [
  `CREATE TABLE types (id INT PRIMARY KEY, ${all.map(({ name, type }) => `${name} ${type} NULL`).join(", ")})`,
  `INSERT INTO types VALUES ${row(1, 0)}, ${row(2, 1)}, ${row(3, 0)}`,
  "INSERT INTO types (id) VALUES (4)",
  "CREATE TABLE keyless (n INT, f FLOAT)",
  "INSERT INTO keyless VALUES (1, 16777215), (1, 16777215), (2, NULL)",
  "CREATE TABLE ranks (id INT AUTO_INCREMENT PRIMARY KEY, place INT UNIQUE, twice INT AS (2 * place), more INT AS (place + 1) STORED)",
  "INSERT INTO ranks (place) VALUES (1), (2), (3)",
  "CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 3",
  "INSERT INTO parts VALUES (1), (2)",
  "CREATE TABLE parents (id INT PRIMARY KEY)",
  "CREATE TABLE children (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parents (id) ON DELETE CASCADE ON UPDATE CASCADE)",
  "INSERT INTO parents VALUES (1), (2), (3)",
  "INSERT INTO children VALUES (1, 1), (2, 1), (3, 2)",
];

/** Each statement is one transaction. */
export const ALL_TYPE_ROW_CHANGES: readonly string[] = [
  `UPDATE types SET ${all.map(({ name, values }) => `${name} = ${values[1]}`).join(", ")} WHERE id IN (1, 4)`,
  "DELETE FROM types WHERE id IN (2, 3)",
  `INSERT INTO types VALUES ${row(2, 0)}, ${row(5, 1)}`,
  "UPDATE types SET id = id + 10",
  "DELETE FROM keyless WHERE n = 1 LIMIT 1",
  "UPDATE keyless SET n = 7",
  // These row changes can be undone only in reverse order.
  "UPDATE ranks SET place = place + 1 ORDER BY place DESC",
  "REPLACE INTO ranks (place) VALUES (2)",
  "UPDATE parts SET id = id + 4",
  "INSERT INTO parents VALUES (4)",
  "INSERT INTO children VALUES (4, 4)",
];

/** Changes that cascade through foreign keys. */
export const CASCADING_ROW_CHANGES: readonly string[] = [
  "DELETE FROM parents WHERE id = 1",
  "UPDATE parents SET id = 9 WHERE id = 2",
];
