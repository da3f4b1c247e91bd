/** Fuzz checks for the import filter. */
import assert from "node:assert/strict";
import { splitCompoundStatement } from "../../cli/plugin/dumps/compound";
import { renameReferences } from "../../cli/plugin/dumps/references";
import { DumpEffects } from "../../cli/plugin/dumps/effects";
import { findUnloadableReason } from "../../cli/plugin/dumps/unloadable";
import { filterDump } from "../../lib/sqlDump/importFilter";
import { formatSqlPiece, isRowStatement, splitSqlStream, type SqlPiece } from "../../lib/sqlDump/statements";
import { LAYOUT_TOOLS, readLayoutDump } from "../dumps/layouts";

export const IMPORT_FILTER_CORPUS = [
  ...LAYOUT_TOOLS.map(readLayoutDump),
  "/*M!999999\\- sandbox */\n-- MariaDB dump 10.19\nCREATE TABLE `t` (\n  `a` int,\n  `b` int GENERATED ALWAYS AS (`a` * 2) VIRTUAL\n) ENGINE=Aria PAGE_CHECKSUM=1;\nINSERT INTO `t` VALUES (1,2);\nUNLOCK TABLES;\n",
  "SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ 'a:1,\nb:2';\nCREATE DATABASE `a` /*!80016 DEFAULT ENCRYPTION='N' */;\nSET @m=@@sql_mode, sql_mode='NO_BACKSLASH_ESCAPES';\nINSERT t VALUES ('\\');\nSET sql_mode=@m;\nUSE `mysql`;\nDELETE FROM user;\n",
  '-- porpoise: {"database":"a","collation":"utf8mb4_bin"}\nSET NAMES gbk;\nINSERT a.t SELECT "東\\", a.f(1.5) FROM a.t, (b.u);\nDELIMITER $$\nCREATE USER u@h; CREATE DEFINER=u@h PROCEDURE p() BEGIN PREPARE s FROM "DO a.f()"; END$$\n',
].map((text) => Buffer.from(text));

async function collect(batches: AsyncIterable<SqlPiece[]>): Promise<SqlPiece[]> {
  const all: SqlPiece[] = [];
  for await (const pieces of batches) all.push(...pieces);
  return all;
}

const countRowStatements = (pieces: readonly SqlPiece[]): number =>
  pieces.filter((piece) => piece.kind === "statement" && isRowStatement(piece)).length;

/** The first pass of an import accepts any statement, and a renamed statement has nothing left to rename. */
function checkFirstPass(pieces: readonly SqlPiece[]): void {
  const effects = new DumpEffects();
  for (const piece of pieces) {
    if (piece.kind === "comment") effects.addComment(piece.text);
    if (piece.kind !== "statement") continue;
    const parts = splitCompoundStatement(piece);
    assert.equal(parts.map(({ text }) => text).join(";"), piece.text, "the parts differ from the statement");
    for (const part of parts) if (findUnloadableReason(part) === undefined) effects.addStatement(part);
    const rename = (text: string): string =>
      renameReferences({ ...piece, text }, (db) => /^(a|\w+_layout)$/.test(db), "copy");
    assert.equal(rename(rename(piece.text)), rename(piece.text), "a reference was not renamed");
  }
}

/** Returns the filtered file, after checking that each statement that writes rows kept its text and line. */
export async function checkImportFilter(file: Buffer, open: () => AsyncIterable<Buffer>): Promise<string> {
  const original = await collect(splitSqlStream(open()));
  const pieces = await collect(filterDump(open()));
  if (
    !original.some(
      (piece) =>
        piece.kind === "statement" &&
        /^(mysql|sys|porpoise|(information|performance)_schema)$/i.test(piece.target?.db ?? ""),
    )
  )
    assert.equal(countRowStatements(pieces), countRowStatements(original), "rows were removed");
  checkFirstPass(original);
  const input = file.toString("latin1");
  let [output, line] = ["", 1];
  for (const piece of pieces) {
    if (piece.kind === "statement" && isRowStatement(piece)) {
      assert(input.includes(piece.text.replace(/\n$/, "")), "row data changed");
      assert.equal(
        input.split("\n")[line - 1]?.includes(piece.text.split("\n")[0] ?? ""),
        true,
        "rows moved to another line",
      );
    }
    const text = formatSqlPiece(piece);
    [output, line] = [output + text, line + text.split("\n").length - 1];
  }
  return output;
}
