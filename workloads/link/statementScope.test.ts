import { expect, test } from "vitest";
import { translateMariadbStatement } from "./mariadbStatements";
import { decideStatement, type MigrationScope } from "./statementScope";

const SCOPE: MigrationScope = {
  lowerCaseTableNames: "0",
  databases: ["shop"],
  exclude: {
    tables: ["shop.cache"],
    views: ["shop.v"],
    routines: ["shop.old"],
    triggers: ["shop.g"],
    events: ["shop.e"],
  },
};

test.each([
  "GRANT SELECT ON shop.* TO r IDENTIFIED BY PASSWORD '*AB'",
  "# note\n/* a */ -- b\n/*!50000 create or replace user r */",
  "SET PASSWORD FOR r='*AB'",
  "SET DEFAULT ROLE ALL TO r",
  "SET STATEMENT sql_mode='FOR' FOR ALTER USER r",
  "ALTER INSTANCE ROTATE INNODB MASTER KEY",
  "CREATE AGGREGATE FUNCTION f RETURNS STRING SONAME 'f.so'",
  "CREATE DEFINER=`a`@`%` PROCEDURE `stays`.`p`() DO 0",
  "CREATE DEFINER=`role` FUNCTION OLD() RETURNS INT RETURN 1",
  "CREATE OR REPLACE ALGORITHM=MERGE DEFINER=`a`@`%` SQL SECURITY DEFINER VIEW `v` AS SELECT * FROM t",
  "CREATE DEFINER=`a`@`%` TRIGGER n BEFORE INSERT ON cache FOR EACH ROW DO 0",
  "DROP TRIGGER g",
  "/* tool */ drop event if exists e",
  'CREATE TABLE IF NOT EXISTS "stays"."t" LIKE shop.t',
  "DROP /*!40005 TEMPORARY */ TABLE IF EXISTS `cache`,`stays`.`t`",
  "CREATE UNIQUE INDEX `on` USING BTREE ON cache (a)",
  "ALTER TABLE cache RENAME COLUMN a TO b, COMMENT 'RENAME TO t'",
  "CREATE DATABASE /*!32312 IF NOT EXISTS*/ `Shop`",
  "TRUNCATE cache",
  "INSERT INTO mysql.rds_heartbeat2(id, value) values (1,2) ON DUPLICATE KEY UPDATE value = 2",
  "UPDATE `stays`.`heartbeat` SET ts=1",
  "DELETE FROM mysql.rds_sysinfo where name = 'a'",
])("ignores %s", (sql) => {
  expect(decideStatement(sql, "shop", SCOPE)).toEqual({ action: "ignore" });
});

test.each([
  ["CREATE DEFINER=`a`@`%` FUNCTION `f`() RETURNS INT RETURN stays.x", "shop"],
  ["/*!50003 DROP PROCEDURE IF EXISTS shop . p */", "stays"],
  ["CREATE TABLE user (`grant` INT)", "shop"],
  ["/* GRANT */ CREATE TABLE `stays.t` (a INT)", "shop"],
  ["CREATE PROCEDURE p() GRANT SELECT ON *.* TO r", "shop"],
  ["ALTER DATABASE CHARACTER SET utf8", "shop"],
  ["ALTER SCHEMA shop CHARACTER SET utf8", ""],
  ["ALTER TABLE shop.t RENAME INDEX a TO b", "stays"],
  ["UPDATE cache JOIN t SET t.a = 1", "shop"],
  ["UPDATE cache, t SET t.a = 1", "shop"],
  ["DELETE FROM a USING shop.t a", "stays"],
  ["SELECT `shop`.`f`()", "stays"],
])("applies %s unchanged in database %s", (sql, database) => {
  expect(decideStatement(sql, database, SCOPE)).toMatchObject({ action: "apply", sql });
});

test.each([
  ["DROP TABLE IF EXISTS `cache`,`a``b`,stays.t,c /* note */", "DROP TABLE IF EXISTS  `a``b`, c  /* note */"],
  ["RENAME TABLE stays.a TO stays.b, a TO b", "RENAME TABLE  a TO b "],
])("removes the excluded objects from %s", (sql, expected) => {
  expect(decideStatement(sql, "shop", SCOPE)).toMatchObject({ action: "apply", sql: expected });
});

test.each([
  "RENAME TABLE cache TO t",
  "ALTER TABLE t ADD a INT, RENAME TO stays.t",
  "ALTER TABLE stays.t EXCHANGE PARTITION p WITH TABLE t",
])("rejects %s", (sql) => {
  expect(decideStatement(sql, "shop", SCOPE)).toEqual({ action: "reject" });
});

test("does not lose a statement whose database name differs in letter case or character set", () => {
  expect(decideStatement("DROP TABLE SHOP.t", "", { ...SCOPE, lowerCaseTableNames: "1" }).action).toBe(
    "apply",
  );
  expect(decideStatement("DROP TABLE café.t", "", { ...SCOPE, databases: ["café"] }).action).toBe("apply");
});

test("without a list of databases, ignores only the system databases", () => {
  const decide = (database: string) =>
    decideStatement("DROP PROCEDURE p", database, { lowerCaseTableNames: "0" }).action;
  expect(["stays", "mysql", "sys"].map(decide)).toEqual(["apply", "ignore", "ignore"]);
});

test.each([
  [
    "ALTER TABLE o ADD text TEXT NOT NULL DEFAULT 'it''s'",
    "ALTER TABLE o ADD text TEXT NOT NULL DEFAULT ('it''s')",
  ],
  ["CREATE TABLE o (a TEXT, text CHAR(1) DEFAULT 'a', b BLOB DEFAULT NULL)", undefined],
  ["CREATE DATABASE d COLLATE = 'utf8mb4_uca1400_ai_ci'", "CREATE DATABASE d COLLATE = 'utf8mb4_0900_ai_ci'"],
  ["ALTER TABLE o COMMENT 'COLLATE utf8mb4_uca1400_ai_ci' COLLATE utf8mb4_uca1400_german2_ai_ci", undefined],
])("translates MariaDB's %s", (sql, expected) => {
  expect(translateMariadbStatement(sql)).toBe(expected ?? sql);
});
