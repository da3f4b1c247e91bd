/** Fuzz checks for the parsers that a parallel copy or load uses. */
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { buffer as readAll } from "node:stream/consumers";
import { deriveRowSettings } from "../../lib/sqlDump/rowSettings";
import { TableRewriter } from "../../workloads/dump/rewriteTables";
import { splitDumpSections } from "../../workloads/dump/sections";
import { buildInsertSyntax, RowBatchBuilder } from "../../workloads/dump/rowEncoding";
import { TableChecksum } from "../../workloads/dump/tableChecksum";

export const ROW_PACKET_CORPUS = ["\x0212\x04it's\x03'a'", `\xfb\xfc\x00\x01${"\\".repeat(256)}\x04NULL`].map(
  (row) => Buffer.from(row, "latin1"),
);

export const DUMP_SECTION_CORPUS = [
  Buffer.from(
    `CREATE TABLE \`t\` (\n  a INT,\n  PRIMARY KEY (a)\n);\n/*!40000 ALTER TABLE \`t\` DISABLE KEYS */;\n${"INSERT INTO `t` VALUES (1)\n,(2)\n;\n".repeat(3)}DELIMITER ;;\nDO 0;;\nDELIMITER ;\n`,
  ),
  Buffer.from(
    "USE `s`;\nCREATE TABLE `t` (\n  `a` text,\n  `ts` timestamp,\n  `h` int GENERATED ALWAYS AS (hour(`ts`)) STORED,\n  UNIQUE KEY `k` (`h`),\n  CONSTRAINT `c` CHECK ((`h` <> '1'))\n);\n" +
      "LOCK TABLES `t` WRITE;\n/*!40000 ALTER TABLE `t` DISABLE KEYS */;\nINSERT INTO `t` (`a`,`ts`) VALUES ('\\',(','2026-03-01 05:00:00')\n;\n/*!40000 ALTER TABLE `t` ENABLE KEYS */;\nUNLOCK TABLES;\n",
  ),
];

export function checkRowPacket(buffer: Buffer): void {
  const row = { buffer, offset: 0, end: buffer.length };
  new TableChecksum(1, { firstField: 2, names: ["generated"] }).add(row);
  const builder = new RowBatchBuilder(buildInsertSyntax("VALUES"), ["bytes", "bytes", "bytes"]);
  builder.add(row);
  const shape = builder
    .take()
    ?.bytes.toString("latin1")
    .replace(/_binary'(?:[^'\\]|\\.)*'|NULL/gs, "?");
  assert.equal(shape, "VALUES (?,?,?)", "a value is not enclosed by its quotes");
}

export async function listDumpSections(file: Buffer, chunks: AsyncIterable<Buffer>): Promise<unknown> {
  const sections = [];
  for await (const section of splitDumpSections(chunks)) sections.push(section);
  assert(Buffer.concat(sections.map(({ bytes }) => bytes)).equals(file), "the sections differ from the file");
  await checkTableRewriter(file);
  return sections;
}

async function checkTableRewriter(file: Buffer): Promise<void> {
  const unchanged = await readAll(new TableRewriter({}).rewrite(Readable.from([file])));
  assert(unchanged.equals(file), "an ordinary load changed the file");
  const rewriter = new TableRewriter({
    assumedSettings: deriveRowSettings("+09:00", ""),
    isRelaxed: () => true,
  });
  const rewritten = await readAll(rewriter.rewrite(Readable.from([file])));
  assert.equal(
    String(rewritten).split("\n").length,
    String(file).split("\n").length,
    "the line numbers changed",
  );
}
