/** test/process/long/backup/skipConflicts.test.ts has the cases that need a server. */
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { parseGtidSet } from "../../../../api/mysql/gtid";
import { visitBinlog } from "../../../../lib/binlogSearch/visit";
import { listAllTransactions } from "../../../../test/fuzz/transactionSearch";
import { readLoggedChangesBinlog } from "../../../../test/samples/loggedChanges";
import { SkipConflictDetector, type SkipCheckOptions } from "./conflicts";
import { listStatementEffects } from "./statementEffects";

const readLog = () => Readable.from([readLoggedChangesBinlog()]);
const SCHEMA = { readKey: async () => ({ positions: [0], format: "id" }), listCascades: async () => [] };
const DOCS = { tables: [{ database: "lab", name: "docs" }] };

test.each<[string, Partial<SkipCheckOptions>, string[]]>([
  ["finds conflicts in all tables", {}, ["types sameRow", "docs sameRow"]],
  ["ignores other databases", { scope: { databases: ["LAB"] } }, []],
  [
    "follows lower_case_table_names",
    { scope: { databases: ["LAB"] }, ignoresCase: true },
    ["types sameRow", "docs sameRow"],
  ],
  [
    "warns beyond the memory limit, and still uses the keys that fit",
    { maxKeyBytes: 100 },
    ["types sameRow", "docs memory"],
  ],
  ["gives the memory to the restored table", { maxKeyBytes: 100, scope: DOCS }, ["docs sameRow"]],
])("the check of two skipped inserts %s", async (_, options, expected) => {
  const all = await listAllTransactions(readLog());
  const inserts = all.filter(({ changes, rows }) => changes[0]?.kind === "insert" && rows === 3).slice(0, 2);
  const skippedGtids = parseGtidSet(inserts.map(({ gtid }) => gtid).join());
  const detector = new SkipConflictDetector({
    skippedGtids,
    scope: {},
    ignoresCase: false,
    maxKeyBytes: Infinity,
    ...options,
  });
  // The last transaction drops the database.
  await visitBinlog(readLog(), ({ gtid }) =>
    gtid === all.at(-1)?.gtid ? undefined : detector.visit(gtid, SCHEMA),
  );
  const findings = [...detector.listConflicts(), ...detector.listUnchecked()];
  expect(findings.map(({ table, cause }) => `${table.name} ${cause}`)).toEqual(expected);
});

test.each([
  ["ALTER TABLE a.t DROP tax", "redefine"],
  ["ALTER TABLE t ADD KEY (a, b), ALGORITHM=COPY, modify a BIGINT", "redefine"],
  ["ALTER TABLE t ADD (a INT, b INT)", "redefine"],
  ["ALTER TABLE t DROP `key`", "redefine"],
  ["ALTER TABLE t CONVERT TO CHARACTER SET latin1", "redefine"],
  ["ALTER TABLE modify ADD KEY (a, modify), ALTER a DROP DEFAULT, COMMENT ', DROP a'", "alter"],
  ["ALTER TABLE t RENAME COLUMN a TO b", "alter"],
  ["ALTER TABLE t DROP PARTITION p0, p1", "alter"],
  ["ALTER TABLE t DROP a, RENAME TO u", "redefine rename"],
  ["ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE u", "write write"],
  ["CREATE TABLE u (a INT CHECK (a LIKE 1))", "redefine"],
  ["CREATE TABLE IF NOT EXISTS a.u (LIKE `a`.t)", "copy"],
  ["DROP INDEX i ON t", "alter"],
  ["DROP TABLE t, u", "drop drop"],
  ["DROP SCHEMA a", "dropDatabase"],
  ["TRUNCATE t", "truncate"],
  ["UPDATE t JOIN u SET t.a = u.a", "unknown"],
  ["OPTIMIZE TABLE t", ""],
  ["DROP VIEW v", ""],
  ["CREATE TABLESPACE s", ""],
])("%s has the effects %j", (sql, effects) => {
  expect(
    listStatementEffects(sql, "a")
      .map(({ kind }) => kind)
      .join(" "),
  ).toBe(effects);
});
