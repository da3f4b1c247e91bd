/** Fuzz checks for the parsers that a parallel copy or load uses. */
import assert from "node:assert/strict";
import { splitDumpSections } from "../../workloads/dump/sections";
import { buildInsertSyntax, RowBatchBuilder, TableChecksum } from "../../workloads/migration/rowEncoding";

export const ROW_PACKET_CORPUS = ["\x0212\x04it's\x03'a'", `\xfb\xfc\x00\x01${"\\".repeat(256)}\x04NULL`].map(
  (row) => Buffer.from(row, "latin1"),
);

export const DUMP_SECTION_CORPUS = [
  Buffer.from(
    `CREATE TABLE \`t\` (\n  a INT,\n  PRIMARY KEY (a)\n);\n/*!40000 ALTER TABLE \`t\` DISABLE KEYS */;\n${"INSERT INTO `t` VALUES (1)\n,(2)\n;\n".repeat(3)}DELIMITER ;;\nDO 0;;\nDELIMITER ;\n`,
  ),
];

export function checkRowPacket(buffer: Buffer): void {
  const row = { buffer, offset: 0, end: buffer.length };
  new TableChecksum(1).add(row);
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
  return sections;
}
