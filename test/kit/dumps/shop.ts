/**
 * Statements that create a legacy shop database on MySQL 5.7 or later and on MariaDB. It contains data that
 * has broken dump imports: rows that look like a dump, old storage engines, zero dates, an ID of 0 and
 * definers that do not exist on the target.
 */
import type { Connection } from "mysql2/promise";
import { join } from "node:path";

/** The output of `record.ts`, with one subdirectory per server. */
export const RECORDED_DUMPS_DIRECTORY = join(__dirname, "../../dumps/recorded");
/** The subdirectory that contains mydumper's files instead of an SQL dump. */
export const MYDUMPER_RECORDING_NAME = "mydumper-0.10";

/** A statement, optionally with values for its placeholders. */
export type FixtureStatement = string | readonly [sql: string, values: readonly unknown[]];

/** The definer of all stored objects. This account does not exist in the target cluster. */
const LEGACY_DEFINER = "`legacy`@`10.%`";

export const EDGE_CASE_TEXTS: readonly string[] = [
  "",
  "  spaces  ",
  `it's "quoted" \`so\`, \\ and \\n, 100 % _;`,
  "line\nbreak\r\nand\ttab, \0, \x1a, \x7f",
  "Zürich, Łódź, Ελλάδα, Москва, 東京, العربية, e\u0301, \u00a0, \ufeff",
  "🦬👩‍👩‍👧 𝄞",
  [
    "mysqldump: a row that looks like a dump",
    "SET @@GLOBAL.GTID_PURGED='3e11fa47-71ca-11e1-9e33-c80aa9429562:1';",
    "SET @@SESSION.SQL_LOG_BIN= 0;",
    "USE `mysql`;",
    "CREATE DEFINER=`root`@`localhost` PROCEDURE",
    "/*!50013 DEFINER=`root`@`localhost` SQL SECURITY DEFINER */",
    "/*!50003 SET sql_mode = 'NO_AUTO_CREATE_USER' */ ;",
    ") ENGINE=MyISAM ROW_FORMAT=FIXED COLLATE=utf8mb4_uca1400_ai_ci",
  ].join("\n"),
];

const ALL_BYTE_VALUES = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));

const TABLES: readonly FixtureStatement[] = [
  `CREATE TABLE customers (
    id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,
    name VARCHAR(200) NOT NULL COMMENT 'it''s; a "name"',
    notes LONGTEXT,
    city VARCHAR(40) CHARACTER SET latin1,
    former VARCHAR(40) CHARACTER SET utf8,
    colour ENUM('red', 'green', 'it''s') DEFAULT 'it''s',
    likes SET('tea', 'coffee', 'milk'),
    flags BIT(5) DEFAULT b'101',
    balance DECIMAL(30,6) NOT NULL DEFAULT 0.5,
    ratio DOUBLE,
    token BINARY(16),
    picture BLOB,
    place POINT,
    since TIMESTAMP(3) NULL,
    born DATE,
    seen DATETIME(6),
    waited TIME(3),
    joined YEAR,
    initial VARCHAR(1) GENERATED ALWAYS AS (LEFT(name, 1)) VIRTUAL,
    doubled DECIMAL(31,6) GENERATED ALWAYS AS (balance * 2) STORED,
    UNIQUE KEY by_token (token), KEY by_name (name(20)), KEY by_doubled (doubled)
  ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COMMENT='people; and ''firms'''`,
  `CREATE TABLE orders (
    customer INT UNSIGNED NOT NULL, number INT NOT NULL, follows INT, doc JSON, total DECIMAL(10,2),
    PRIMARY KEY (customer, number),
    CONSTRAINT by_whom FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE,
    CONSTRAINT after_which FOREIGN KEY (customer, follows) REFERENCES orders (customer, number)
  ) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4`,
  "CREATE TABLE articles (id INT AUTO_INCREMENT PRIMARY KEY, body TEXT, FULLTEXT KEY words (body)) ENGINE=MyISAM DEFAULT CHARSET=utf8",
  "CREATE TABLE codes (code CHAR(4), n INT) ENGINE=MyISAM ROW_FORMAT=FIXED DEFAULT CHARSET=latin1",
  "CREATE TABLE sessions (id INT, user VARCHAR(20), KEY USING HASH (id)) ENGINE=MEMORY DEFAULT CHARSET=utf8mb4",
  "CREATE TABLE visits (id INT AUTO_INCREMENT PRIMARY KEY, at DATETIME NOT NULL DEFAULT '0000-00-00 00:00:00', day DATE) ENGINE=InnoDB",
  "CREATE TABLE sales (year INT NOT NULL, n INT) ENGINE=InnoDB PARTITION BY RANGE (year) (PARTITION old VALUES LESS THAN (2020), PARTITION new VALUES LESS THAN MAXVALUE)",
  "CREATE TABLE `group` (`select` INT PRIMARY KEY, `two words` INT) ENGINE=InnoDB",
];

const ROWS: readonly FixtureStatement[] = [
  ...EDGE_CASE_TEXTS.map((text, at): FixtureStatement => [
    "INSERT INTO customers (name, notes, token, since, born, seen, waited) VALUES (?, ?, ?, '2001-09-09 01:46:40.123', '1970-01-01', '9999-12-31 23:59:59.999999', '-838:59:58.123')",
    [text, `${text}${text}`, Buffer.alloc(16, at * 37)],
  ]),
  [
    "INSERT INTO customers (name, city, former, colour, likes, flags, balance, ratio, picture, place, joined) VALUES ('all', 'Zürich', 'Łódź', 'red', 'tea,milk', b'11111', -123456789012345678901234.567891, 1.5e-10, ?, ST_GeomFromText('POINT(1 -2.5)'), 1901)",
    [ALL_BYTE_VALUES],
  ],
  [
    "INSERT INTO orders VALUES (1, 1, NULL, ?, 9.99)",
    [JSON.stringify({ lines: EDGE_CASE_TEXTS, n: 1.5, none: null })],
  ],
  "INSERT INTO orders VALUES (1, 2, 1, '[]', 0), (2, 1, NULL, NULL, NULL)",
  ["INSERT INTO articles (body) VALUES (?), ('words to find')", [EDGE_CASE_TEXTS[4]]],
  "INSERT INTO codes VALUES ('a', 1), ('a', 1), (NULL, NULL)",
  "INSERT INTO sessions VALUES (1, 'one'), (2, 'zwölf')",
  "INSERT INTO visits VALUES (0, '0000-00-00 00:00:00', '0000-00-00'), (1, '2020-02-29 12:00:00', '2020-00-00')",
  "INSERT INTO sales VALUES (1999, 1), (2024, 2)",
  "INSERT INTO `group` VALUES (1, 2)",
];

const STORED_OBJECTS: readonly FixtureStatement[] = [
  `CREATE DEFINER=${LEGACY_DEFINER} VIEW spenders AS SELECT c.name AS name, SUM(o.total) AS total FROM customers c JOIN orders o ON o.customer = c.id GROUP BY c.id, c.name`,
  `CREATE DEFINER=${LEGACY_DEFINER} SQL SECURITY INVOKER VIEW \`a view of it\` AS SELECT name FROM spenders WHERE total > 1`,
  `CREATE DEFINER=${LEGACY_DEFINER} TRIGGER numbered BEFORE INSERT ON orders FOR EACH ROW
BEGIN
  -- A comment; with a semicolon.
  IF NEW.total IS NULL THEN SET NEW.total = 7; END IF;
END`,
  `CREATE DEFINER=${LEGACY_DEFINER} FUNCTION twice(n INT) RETURNS INT DETERMINISTIC RETURN 2 * n`,
  `CREATE DEFINER=${LEGACY_DEFINER} PROCEDURE spent(IN who INT, OUT much DECIMAL(10,2)) READS SQL DATA COMMENT 'it''s'
BEGIN
  SELECT SUM(total) INTO much FROM orders WHERE customer = who;
END`,
  `CREATE DEFINER=${LEGACY_DEFINER} EVENT forget ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01 00:00:00' DO DELETE FROM sessions WHERE id < 0`,
];

const SET_LEGACY_SQL_MODE = "SET SESSION sql_mode='NO_AUTO_VALUE_ON_ZERO'";
const SET_DEFAULT_SQL_MODE = "SET SESSION sql_mode=DEFAULT";

export const SHOP_FIXTURE_STATEMENTS: readonly FixtureStatement[] = [
  "CREATE USER `legacy`@`10.%` IDENTIFIED BY 'Legacy-1'",
  "GRANT ALL ON *.* TO `legacy`@`10.%`",
  "CREATE DATABASE shop DEFAULT CHARACTER SET utf8mb4",
  "USE shop",
  "SET time_zone='+00:00'",
  SET_LEGACY_SQL_MODE,
  ...TABLES,
  ...ROWS,
  SET_DEFAULT_SQL_MODE,
  ...STORED_OBJECTS,
];

/** Additional tables in the same database, which use features that only some servers support. */
export const SERVER_SPECIFIC_STATEMENTS = {
  "mysql-5.7": [
    "CREATE TABLE parts (a INT) ENGINE=MyISAM PARTITION BY HASH (a) PARTITIONS 2",
    "INSERT INTO parts VALUES (1), (2)",
  ],
  mysql: [
    "CREATE TABLE modern (id INT PRIMARY KEY, tag VARCHAR(36) DEFAULT (UUID()), hidden INT INVISIBLE, KEY lower_tag ((LOWER(tag))), KEY last_first (id DESC), CHECK (id > 0))",
    "INSERT INTO modern (id, tag, hidden) VALUES (1, 'Tag', 7)",
  ],
  mariadb: [
    "CREATE TABLE aria (id INT, name VARCHAR(20)) ENGINE=Aria TRANSACTIONAL=1",
    "INSERT INTO aria VALUES (1, 'a'), (2, NULL)",
    "CREATE TABLE sorted (name VARCHAR(20) COLLATE utf8mb4_uca1400_german2_as_ci, n VARCHAR(36) DEFAULT uuid()) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_uca1400_ai_ci",
    "INSERT INTO sorted VALUES ('Ärger', 'x')",
  ],
} as const satisfies Record<string, readonly FixtureStatement[]>;

/**
 * Creates the shop database on a server that makes all tables InnoDB, and which therefore rejects MyISAM's
 * ROW_FORMAT=FIXED. `adapt` changes the statements that have no parameters.
 */
export async function createShopFixture(
  connection: Connection,
  adapt = (sql: string): string => sql,
): Promise<void> {
  for (const statement of SHOP_FIXTURE_STATEMENTS)
    if (typeof statement === "string")
      await connection.query(adapt(statement.replace("ROW_FORMAT=FIXED", "")));
    else await connection.query(statement[0], [...statement[1]]);
}
