import { expect, test } from "vitest";
import { collectItems, splitIntoChunks } from "../../test/kit/streams";
import { splitDumpSections } from "./sections";

const buildInsert = (value: string): string => `INSERT INTO \`t\` (\`a\`) VALUES ('${value};')\n,('')\n;\n`;
const KEYED = "`a` text,\n  PRIMARY KEY (`a`)";
const buildTable = (columns: string, values = ["1", "2", "3"]): string =>
  `CREATE TABLE \`t\` (\n  ${columns}\n);\n/*!40000 ALTER TABLE \`t\` DISABLE KEYS */;\n${values.map(buildInsert).join("")}UNLOCK TABLES;\n`;

async function listIndependent(dump: string, chunkBytes = 65_536): Promise<string[]> {
  const sections = await collectItems(splitDumpSections(splitIntoChunks(Buffer.from(dump), chunkBytes)));
  expect(sections.map(({ bytes }) => bytes.toString()).join("")).toBe(dump);
  return sections.filter(({ isIndependent }) => isIndependent).map(({ bytes }) => bytes.toString());
}

test.each([1, 2, 7, 1_000])(
  "finds a table's INSERTs after the first in chunks of %i bytes",
  async (chunkBytes) => {
    expect(await listIndependent(`${buildTable(KEYED)}-- end`, chunkBytes)).toEqual(
      ["2", "3"].map(buildInsert),
    );
  },
);

test.each([
  ["a table without a primary key", buildTable("`a` text")],
  ["a table with full-text document IDs", buildTable(`\`FTS_DOC_ID\` bigint, ${KEYED}`)],
  ["the body of a stored program", `DELIMITER ;;\n${buildTable(KEYED)}DELIMITER ;\n`],
  ["a table from a very large row onwards", buildTable(KEYED, ["1", "x".repeat(5 * 2 ** 20), "3"])],
])("keeps the order of the INSERTs in %s", async (_, dump) => {
  expect(await listIndependent(dump)).toEqual([]);
});
