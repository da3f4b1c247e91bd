/** Tests the import filter. test/unit/components/import.test.ts compares it with examples/import.sed on recorded dumps. */
import { Readable } from "node:stream";
import { text, buffer } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { LAYOUT_TOOLS, readLayoutDump } from "../../test/dumps/layouts";
import { createSeededRandom } from "../../test/kit/random";
import { splitIntoChunks } from "../../test/kit/streams";
import {
  applyImportFilter,
  followDoubleByteCharset,
  selectSqlFromFilter,
  type ImportFilterOptions,
} from "./importFilter";
import { MAX_WHOLE_STATEMENT_BYTES } from "./statements";

const filter = (sql: string, options?: ImportFilterOptions): Promise<string> =>
  text(applyImportFilter(Readable.from([Buffer.from(sql)]), options));

describe("the import filter", () => {
  test.each([
    ["CREATE DEFINER = 'a'@'%' VIEW v AS SELECT 1;", "CREATE DEFINER = CURRENT_USER VIEW v AS SELECT 1;"],
    ["create definer=a@db.example procedure p() do 1;", "create definer=CURRENT_USER procedure p() do 1;"],
    ["CREATE DEFINER=`a`@`b`EVENT e;", "CREATE DEFINER=CURRENT_USER EVENT e;"],
    [
      "CREATE TABLE t (a INT) ENGINE = MyISAM COMMENT = 'ROW_FORMAT = Fixed' ROW_FORMAT = Fixed;",
      "CREATE TABLE t (a INT) ENGINE=InnoDB COMMENT = 'ROW_FORMAT = Fixed';",
    ],
    ["CREATE TABLE t (a INT)\nENGINE\nmemory, ROW_FORMAT=FIXED;", "CREATE TABLE t (a INT)\nENGINE=InnoDB\n;"],
    [
      "CREATE TABLE t (a date DEFAULT current_timestamp(), b datetime DEFAULT now(), c text DEFAULT 'x');",
      "CREATE TABLE t (a date DEFAULT (current_timestamp()), b datetime DEFAULT now(), c text DEFAULT ('x'));",
    ],
    [
      "CREATE TABLE t (a CHAR COLLATE 'utf8mb4_uca1400_as_ci' COMMENT 'utf8mb4_uca1400_as_ci');",
      "CREATE TABLE t (a CHAR COLLATE 'utf8mb4_0900_as_ci' COMMENT 'utf8mb4_uca1400_as_ci');",
    ],
    ['SET sql_mode="NO_AUTO_CREATE_USER,ANSI_QUOTES,NO_ENGINE_SUBSTITUTION";', 'SET sql_mode="ANSI_QUOTES";'],
    ["SET @@GLOBAL.GTID_PURGED='a:1,\nb:2';\nDO 1;", "\n\nDO 1;"],
    ["mysqldump: [Warning] It's insecure.\n/* a;\nb */ -- it's\nDO 1", "\n\n\nDO 1;"],
    ["CREATE DATABASE information_schema;USE information_schema;DO 1;USE a;", "USE a;"],
    ["USE `mysql`;DELETE FROM user;DELETE FROM shop.t;", "DELETE FROM shop.t;"],
    ["USE `mysql`;\nDELETE FROM user;\nUSE `shop`;", "\n\nUSE `shop`;"],
    [
      "DELIMITER $$\nCREATE PROCEDURE p() BEGIN SET sql_mode='ORACLE'; CREATE TABLE t (a INT\n) ENGINE=MEMORY; END$$",
      "DELIMITER $$\nCREATE PROCEDURE p() BEGIN SET sql_mode=''; CREATE TABLE t (a INT\n) ENGINE=InnoDB; END$$",
    ],
    [
      "SET @m=@@sql_mode, sql_mode='NO_BACKSLASH_ESCAPES';DO '\\';SET sql_mode=@m;DO '\\';';USE `sys`;DO 1;",
      "SET @m=@@sql_mode, sql_mode='NO_BACKSLASH_ESCAPES';DO '\\';SET sql_mode=@m;DO '\\';';",
    ],
  ])("converts %j", async (sql, expected) => {
    expect(await filter(sql)).toBe(expected);
  });

  test.each([
    "UPDATE t SET sql_mode='ORACLE';",
    "CREATE TABLE t (engine CHAR(9), CHECK (engine = 'CSV'));",
    "CREATE TABLE t (a INT) AS SELECT a FROM u WHERE engine = 'CSV';",
    "CREATE VIEW v AS SELECT a FROM t WHERE definer = 'a';",
    "CREATE TRIGGER g AFTER INSERT ON t FOR EACH ROW UPDATE u SET sql_mode='ORACLE';",
    "USE `information_schema`;SELECT 1;",
    "SET sql_log_bin=0, @kept=1;",
  ])("leaves %j unchanged", async (sql) => {
    expect(await filter(sql)).toBe(sql);
  });

  test.each([
    ["DO 1;\nINSERT INTO t VALUES ('a;\n", "the statement on line 2 has no closing '"],
    ["DO 1;\n\n/* DO 2;\nDO 3;", "the comment on line 3 has no closing */"],
  ])("rejects the truncated file %j", async (sql, message) => {
    await expect(filter(sql)).rejects.toThrow(message);
  });

  test.each([1, 2, 3, 4_096])("reads double-byte characters in chunks of %i bytes", async (size) => {
    const rows = `INSERT \`\x83\x60\` VALUES ('${"\x95\x5c\\'\xb1\\'".repeat(60)}\x95\x5c');`;
    const file = Buffer.from(
      `SET NAMES sjis;SET @s=@@character_set_client;SET character_set_client=utf8;DO '\x82\\'';SET character_set_client=@s;${rows}`,
      "latin1",
    );
    for (const output of [
      applyImportFilter(splitIntoChunks(file, size)),
      followDoubleByteCharset(splitIntoChunks(file, size), file),
    ]) {
      const sql = (await buffer(output)).toString("latin1");
      expect(sql.match(/(?<=\\C )\w+/g)).toEqual(["sjis", "utf8mb4", "sjis"]);
      expect(sql.slice(-rows.length)).toBe(rows);
    }
  });

  test("passes on a huge statement while it is still being read", async () => {
    const chunk = Buffer.from("(1,'a;\\'b'),".repeat(20_000));
    let [read, written, largestBacklog] = [0, 0, 0];
    async function* generate(): AsyncGenerator<Buffer> {
      const chunks = ["INSERT INTO t VALUES ", ...Array<Buffer>(70).fill(chunk), "(2,'');"];
      for (const one of chunks) {
        read += one.length;
        yield Buffer.from(one);
      }
    }
    for await (const output of applyImportFilter(generate())) {
      largestBacklog = Math.max(largestBacklog, read - written);
      written += output.length;
    }
    expect(written).toBe(read);
    expect(read).toBeGreaterThan(3 * MAX_WHOLE_STATEMENT_BYTES);
    expect(largestBacklog).toBeLessThan(MAX_WHOLE_STATEMENT_BYTES + 2 * chunk.length);
  });
});

describe("sqlFrom", () => {
  test.each([
    ["/*M!999999\\- enable the sandbox mode */ \n-- MariaDB dump 10.19", { isMinimal: false }],
    ["-- MySQL dump 10.13  Distrib 5.7.44", { isMinimal: false }],
    ["CREATE TABLE t (a INT); -- MySQL dump", undefined],
    ...LAYOUT_TOOLS.map((tool) => [readLayoutDump(tool), { isMinimal: tool !== "phpmyadmin" }] as const),
  ])("selects a filter by the header (%#)", (start, expected) => {
    expect(selectSqlFromFilter(Buffer.from(start))).toEqual(expected);
  });

  const accounts = new Set(["joe@%"]);

  test.each([
    "CREATE DEFINER=`joe`@`%` VIEW v AS SELECT 1;",
    "CREATE USER ann;CREATE DEFINER=`ann`@`%` VIEW v AS SELECT 1;",
    "SET sql_mode='NO_ENGINE_SUBSTITUTION';",
    "CREATE TABLE t (a TEXT DEFAULT '') ENCRYPTION='Y';",
    "USE `mysql`;CREATE USER ann;",
  ])("leaves %j in the file of a graphical editor, because earlier releases loaded it", async (sql) => {
    expect(await filter(sql, { isMinimal: true, accounts })).toBe(sql);
  });

  test("removes ENCRYPTION='N' from the file of a graphical editor", async () => {
    const sql = "CREATE DATABASE d /*!80016 DEFAULT ENCRYPTION='N' */;CREATE TABLE t (a INT) ENCRYPTION='N';";
    expect(await filter(sql, { isMinimal: true, accounts })).not.toContain("ENCRYPTION");
  });

  test("replaces a missing definer, and every definer that mysqldump wrote", async () => {
    const view = (definer: string): string => `CREATE DEFINER=${definer} VIEW v AS SELECT 1;`;
    expect(await filter(view("`root`@`%`"), { isMinimal: true, accounts })).toBe(view("CURRENT_USER"));
    expect(await filter(view("`joe`@`%`") + view("joe"), { accounts })).toBe(
      view("CURRENT_USER") + view("joe"),
    );
  });
});

/** Text that the filter converts or removes outside of rows, and text that could end a row early. */
const FRAGMENTS = [
  ...["utf8mb4_uca1400_ai_ci", " COLLATE utf8mb4_uca1400_ai_ci", "\n) ENGINE=MyISAM ROW_FORMAT=FIXED;\n"],
  ...["\nCREATE DEFINER=`a`@`b` VIEW v AS SELECT 1;", ";\nUSE `mysql`;\n", "\nSET sql_mode='ORACLE';"],
  ...["\nSET @@SESSION.SQL_LOG_BIN= 0;\n", "\nDELIMITER //\n", "\nmysqldump: ", "\n-- MariaDB dump \n"],
  ...[
    "'",
    '"',
    "`",
    "\\",
    ";",
    "$$",
    "//",
    "/*",
    "*/",
    "/*!",
    "-- ",
    "#",
    "\n",
    "\r\n",
    "\0",
    "\xff",
    "\xc3\xb6",
  ],
];

test("the import filter never changes row data, whatever the values, layout and chunk size", async () => {
  const random = createSeededRandom(96);
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)];
  const repeat = (limit: number, make: () => string): string[] =>
    Array.from({ length: 1 + Math.floor(random() * limit) }, make);
  const makeValue = (hasEscapes: boolean): string => {
    const quote = pick(["'", "'", '"']);
    const escapeQuote = (): string => (hasEscapes ? pick([quote, "\\"]) : quote) + quote;
    const raw = repeat(6, () => pick(FRAGMENTS)).join("");
    const escaped = (hasEscapes ? raw.replaceAll("\\", "\\\\") : raw).replaceAll(quote, escapeQuote);
    return pick(["", "", "_binary ", "1--1 + ", "/* it's; */ ", "# it's;\n"]) + quote + escaped + quote;
  };
  for (let round = 0; round < 400; round += 1) {
    const [delimiter, hasEscapes] = [pick([";", ";", ";;", "$$", "//"]), random() < 0.8];
    let input = `${hasEscapes ? "" : "SET sql_mode='NO_BACKSLASH_ESCAPES';"}\nDELIMITER ${delimiter}\n`;
    let expected = input;
    for (const separator of repeat(4, () => pick(["", "\n", "\n\t", "\n\t ", "\r\n  "]))) {
      const rows = repeat(3, () => `${separator}(${repeat(3, () => makeValue(hasEscapes)).join(",")})`);
      const head = pick([
        "INSERT INTO `t`",
        "insert ignore t",
        "REPLACE INTO a.`b;'`",
        "/*!40000 INSERT */ t",
      ]);
      const insert = `${head} VALUES${rows.join(",")}${delimiter}${pick(["", "\n"])}`;
      input += `${insert}CREATE TABLE t (a INT) ENGINE=Aria${delimiter}`;
      expected += `${insert}CREATE TABLE t (a INT) ENGINE=InnoDB${delimiter}`;
    }
    const chunks = splitIntoChunks(Buffer.from(input, "latin1"), pick([3, 17, 130, 100_000]));
    expect((await buffer(applyImportFilter(chunks))).toString("latin1")).toBe(expected);
  }
});
