import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { splitSqlStream } from "../../../lib/sqlDump/statements";
import { renameReferences } from "./references";

/** In each case, § is the database `old`. Every other `old` is a table, an alias or part of a value. */
test.each([
  "INSERT INTO §.old VALUES ('old.old', 1.5, -2.5e-3)",
  "INSERT /*+ SET_VAR(time_zone='UTC') */ IGNORE §.t VALUES (1, §.f(2), (SELECT 1 FROM §.2fa))",
  "INSERT t VALUES (1) /* ' */, (§.f()) -- '\n",
  "INSERT §.t SELECT old.a, old.b FROM §.old ON DUPLICATE KEY UPDATE old.a = 1, old.b = 2",
  "ALTER VIEW §.v AS SELECT §.old.id, old.old, old.* FROM §.old ORDER BY old.a DESC, old.b",
  "SELECT 1 FROM (§.a, (§.b JOIN §.old ON (old.a = IF(old.b, old.c, 1)))), § . c STRAIGHT_JOIN §.d",
  "SELECT STRAIGHT_JOIN old.a FROM (SELECT 1, old.a FROM §.old) old USE INDEX FOR ORDER BY (i), §.t",
  "SELECT EXTRACT(DAY FROM old.a), old.b, TRIM('x' FROM old.c), REPLACE(old.a, old.b, ''), @old.a",
  "SELECT old.event, old.from, old.a, event + old.a FROM §.old WHERE a LIKE old.b AND NOT old.c",
  "UPDATE LOW_PRIORITY §.old, §.b SET old.a = 1, old.b = 2",
  "DELETE old.*, §.b FROM §.old JOIN §.b USING (i)",
  "DELETE FROM §.a USING §.a, §.b",
  "DROP TABLE IF EXISTS a, §.b; DROP VIEW §.a, §.b; DROP INDEX i ON §.t; TRUNCATE §.t",
  "RENAME TABLE §.a TO §.b, §.c TO §.d; ALTER TABLE a RENAME AS §.b; LOCK TABLES §.a WRITE, §.b READ",
  "CREATE TABLE a LIKE §.b; CREATE TABLE a (LIKE §.b); CREATE TABLE a (i INT REFERENCES §.b)",
  "CREATE TRIGGER §.g AFTER UPDATE ON §.t FOR EACH ROW BEGIN IF old.a THEN CALL §.p; END IF; DO 1, old.a; END",
  "CREATE TRIGGER g AFTER DELETE ON t FOR EACH ROW INSERT INTO §.log VALUE (old.a, old.b)",
  "CREATE DEFINER=a@old.example.org PROCEDURE §.p() SELECT 1 FROM §.old JOIN t ON old.a",
  "GRANT SELECT, UPDATE ON §.* TO a@old.example.org",
])("renames only the database in %j", async (template) => {
  const renamed: string[] = [];
  const file = Buffer.from(`DELIMITER //\n${template.replaceAll("§", "old")}//`);
  for await (const pieces of splitSqlStream(Readable.from([file])))
    for (const piece of pieces)
      if (piece.kind === "statement") renamed.push(renameReferences(piece, (db) => db === "old", "app"));
  expect(renamed).toEqual([template.replaceAll("§", "`app`")]);
});
