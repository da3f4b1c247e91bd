/** Tests what examples/import.sed changes in a dump, and that the import filter makes the same changes. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { filterDump } from "../../../lib/sqlDump/importFilter";
import { formatSqlPiece, splitSqlStream, type SqlPiece } from "../../../lib/sqlDump/statements";
import { LAYOUT_NOTES, readLayoutDump } from "../../dumps/layouts";

const SCRIPT = join(__dirname, "../../../examples/import.sed");

/** Runs the filter as docs/dumps.md describes. */
const filtered = (dump: string, options: readonly string[] = []): string =>
  execFileSync("sed", ["-E", ...options, "-f", SCRIPT], {
    input: dump,
    encoding: "utf8",
    env: { ...process.env, LC_ALL: "C" },
  });

/** A header in the format that mysqldump 8.4 and 9.7 write for a server with GTIDs. */
const HEADER = `-- MySQL dump 10.13  Distrib 8.4.5, for Linux (x86_64)
/*!50503 SET NAMES utf8mb4 */;
/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
SET @MYSQLDUMP_TEMP_LOG_BIN = @@SESSION.SQL_LOG_BIN;
SET @@SESSION.SQL_LOG_BIN= 0;

SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ '3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5,
5c0a1a6b-71ca-11e1-9e33-c80aa9429562:1-7';
DROP TABLE IF EXISTS \`t\`;
SET @@SESSION.SQL_LOG_BIN = @MYSQLDUMP_TEMP_LOG_BIN;
`;

test("import.sed removes only the binary log settings from a header", () => {
  expect(filtered(HEADER).split("\n")).toEqual([
    "-- MySQL dump 10.13  Distrib 8.4.5, for Linux (x86_64)",
    "/*!50503 SET NAMES utf8mb4 */;",
    "/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;",
    "",
    "DROP TABLE IF EXISTS `t`;",
    "",
  ]);
});

describe("import.sed rewrites", () => {
  const cases: readonly (readonly [line: string, becomes: string])[] = [
    [
      "/*!50013 DEFINER=`a`@`10.%` SQL SECURITY DEFINER */",
      "/*!50013 DEFINER=CURRENT_USER SQL SECURITY DEFINER */",
    ],
    [
      "/*!50003 CREATE*/ /*!50017 DEFINER=`it``s`@`%`*/ /*!50003 TRIGGER `t` BEFORE INSERT",
      "/*!50003 CREATE*/ /*!50017 DEFINER=CURRENT_USER*/ /*!50003 TRIGGER `t` BEFORE INSERT",
    ],
    [
      "/*!50106 CREATE*/ /*!50117 DEFINER=`a`@`%`*/ /*!50106 EVENT `e`",
      "/*!50106 CREATE*/ /*!50117 DEFINER=CURRENT_USER*/ /*!50106 EVENT `e`",
    ],
    ["CREATE DEFINER=`a`@`%` PROCEDURE `p`()", "CREATE DEFINER=CURRENT_USER PROCEDURE `p`()"],
    [
      "CREATE ALGORITHM=UNDEFINED DEFINER=`role` SQL SECURITY DEFINER VIEW `v` AS SELECT 'DEFINER=`a`@`b`'",
      "CREATE ALGORITHM=UNDEFINED DEFINER=CURRENT_USER SQL SECURITY DEFINER VIEW `v` AS SELECT 'DEFINER=`a`@`b`'",
    ],
    [
      "/*!50003 SET sql_mode              = 'STRICT_TRANS_TABLES,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION' */ ;",
      "/*!50003 SET sql_mode              = 'STRICT_TRANS_TABLES' */ ;",
    ],
    ["SET SQL_MODE='NO_AUTO_CREATE_USER,ANSI_QUOTES';", "SET SQL_MODE='ANSI_QUOTES';"],
    [
      ") ENGINE=MyISAM AUTO_INCREMENT=3 DEFAULT CHARSET=latin1 ROW_FORMAT=FIXED COMMENT='x ROW_FORMAT=FIXED';",
      ") ENGINE=InnoDB AUTO_INCREMENT=3 DEFAULT CHARSET=latin1 COMMENT='x ROW_FORMAT=FIXED';",
    ],
    [
      " PARTITION p1 VALUES LESS THAN (9) ENGINE = MyISAM) */;",
      " PARTITION p1 VALUES LESS THAN (9) ENGINE=InnoDB) */;",
    ],
    [
      ") ENGINE=Aria DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_uca1400_ai_ci PAGE_CHECKSUM=1 TRANSACTIONAL=1;",
      ") ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;",
    ],
    [
      "CREATE DATABASE `shop` /*!40100 DEFAULT CHARACTER SET utf8mb4 */ /*!80016 DEFAULT ENCRYPTION='N' */;",
      "CREATE DATABASE `shop` /*!40100 DEFAULT CHARACTER SET utf8mb4 */;",
    ],
    [") ENGINE=InnoDB COMMENT='x' /*!80016 ENCRYPTION='Y' */;", ") ENGINE=InnoDB COMMENT='x';"],
    [") ENGINE=InnoDB COMMENT='a=''Y''' ENCRYPTION='N';", ") ENGINE=InnoDB COMMENT='a=''Y''';"],
    [
      ") ENGINE = MyISAM COMMENT = 'x ROW_FORMAT = Fixed' ROW_FORMAT = Fixed;",
      ") ENGINE=InnoDB COMMENT = 'x ROW_FORMAT = Fixed';",
    ],
    [
      "(PARTITION p0 VALUES LESS THAN (5) ENGINE = MyISAM,",
      "(PARTITION p0 VALUES LESS THAN (5) ENGINE=InnoDB,",
    ],
    [
      "  `a` date NOT NULL DEFAULT current_timestamp(),",
      "  `a` date NOT NULL DEFAULT (current_timestamp()),",
    ],
    ["  `a` datetime(3) DEFAULT current_timestamp(3),", "  `a` datetime(3) DEFAULT current_timestamp(3),"],
    ["  `a` text COLLATE utf8mb4_uca1400_german2_as_ci,", "  `a` text COLLATE utf8mb4_0900_as_ci,"],
    ["  `a` text COLLATE utf8mb4_general_nopad_ci,", "  `a` text COLLATE utf8mb4_general_ci,"],
  ];
  test.each(cases)("%s", (line, becomes) => {
    expect(filtered(`${line}\n`)).toBe(`${becomes}\n`);
  });
});

test.each([
  "/*M!999999\\- enable the sandbox mode */ ",
  "mysqldump: [Warning] Using a password on the command line interface can be insecure.",
  "/*!50606 SET GLOBAL INNODB_STATS_AUTO_RECALC=OFF */;",
  "CHANGE MASTER TO MASTER_LOG_FILE='binlog.000003', MASTER_LOG_POS=157;",
])("import.sed removes %s", (line) => {
  expect(filtered(`${line}\nSELECT 1;\n`)).toBe("SELECT 1;\n");
});

test("import.sed removes the system databases", () => {
  const database = (name: string): string =>
    `CREATE DATABASE /*!32312 IF NOT EXISTS*/ \`${name}\`;\n\nUSE \`${name}\`;\nDROP TABLE IF EXISTS \`user\`;\n`;
  const all = ["a", "mysql", "porpoise", "shop", "sys"].map(database).join("");
  expect(filtered(all)).toBe(`${database("a")}${database("shop")}`);
});

test("import.sed converts MariaDB's generated columns after their rows are loaded", () => {
  const table = [
    "CREATE TABLE `t` (",
    "  `a` int(11) DEFAULT NULL,",
    "  `b` varchar(36) DEFAULT uuid(),",
    "  `c` int(11) GENERATED ALWAYS AS (`a` * 2) VIRTUAL COMMENT 'x, y',",
    "  `d` int(11) GENERATED ALWAYS AS (`a` * 3) STORED",
    ") ENGINE=InnoDB;",
    "INSERT INTO `t` VALUES",
    "(1,'x',2,3);",
    "UNLOCK TABLES;",
    "DROP TABLE IF EXISTS `u`;",
    "",
  ];
  const dump = table.join("\n");
  const plain = dump.replace("uuid()", "(uuid())");
  expect(filtered(dump)).toBe(plain);
  const header = "-- MariaDB dump 10.19  Distrib 10.11.19-MariaDB, for debian-linux-gnu (x86_64)\n";
  expect(filtered(`${header}${dump}`).split("\n")).toEqual([
    header.trim(),
    "CREATE TABLE `t` (",
    "  `a` int(11) DEFAULT NULL,",
    "  `b` varchar(36) DEFAULT (uuid()),",
    "  `c` int(11),",
    "  `d` int(11)",
    ...table.slice(5, 8),
    "ALTER TABLE `t` ALGORITHM=DEFAULT, MODIFY `c` int(11) GENERATED ALWAYS AS (`a` * 2) STORED COMMENT 'x, y', MODIFY `d` int(11) GENERATED ALWAYS AS (`a` * 3) STORED;",
    ...table.slice(8),
  ]);
});

test("mydumper's rows load without the server's SQL mode, and its stored programs with it", () => {
  const files = "/*!40101 SET NAMES binary*/;\nSET @PREV_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT;\n";
  expect(filtered(files).split("\n")).toEqual([
    "/*!40101 SET NAMES binary*/;",
    "SET SQL_MODE='NO_AUTO_VALUE_ON_ZERO';",
    "SET SQL_MODE=DEFAULT;",
    "SET @PREV_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT;",
    "",
  ]);
});

test("import.sed leaves row data unchanged", () => {
  const looksLikeADump =
    "CREATE DEFINER=`a`@`b` VIEW; ) ENGINE=MyISAM; utf8mb4_uca1400_ai_ci; sql_mode='ORACLE'";
  const rows = [
    `INSERT INTO \`t\` VALUES (1,'${looksLikeADump}');`,
    "INSERT INTO `t` VALUES",
    `(1,'${looksLikeADump}'),`,
    `,(2,'${looksLikeADump}');`,
    "",
  ].join("\n");
  expect(filtered(rows)).toBe(rows);
});

test.each(["heidisql", "dbeaver"] as const)("import.sed leaves the indented rows of %s unchanged", (tool) => {
  expect(filtered(readLayoutDump(tool))).toContain(LAYOUT_NOTES[0]);
});

async function listStatements(batches: AsyncIterable<SqlPiece[]>): Promise<string[]> {
  const statements: string[] = [];
  for await (const pieces of batches)
    for (const piece of pieces) if (piece.kind === "statement") statements.push(formatSqlPiece(piece));
  return statements;
}

const RECORDED = join(__dirname, "../../dumps/recorded");
const RECORDED_FILES = readdirSync(RECORDED)
  .filter((server) => !server.startsWith("mydumper"))
  .flatMap((server) => [`${server}/shop.sql`, `${server}/all.sql`]);

test.each(RECORDED_FILES)(
  "the import filter and import.sed give the same statements for %s",
  async (name) => {
    const dump = readFileSync(join(RECORDED, name));
    const bySed = execFileSync("sed", ["-E", "-f", SCRIPT], {
      input: dump,
      env: { ...process.env, LC_ALL: "C" },
    });
    const expected = await listStatements(splitSqlStream(Readable.from([bySed])));
    expect(expected.length).toBeGreaterThan(100);
    expect(await listStatements(filterDump(Readable.from([dump]), { accounts: new Set() }))).toEqual(
      expected,
    );
  },
);
