import { describe, expect, test } from "vitest";
import type { FoundTransaction, TransactionFilter } from "../../api/wire/transactionSearch";
import { LOGGED_CHANGES, readLoggedChangesBinlog } from "../../test/samples/loggedChanges";
import { searchBinlog } from "./scanner";
import { computeFreeMemoryBytes } from "./serve";
import { redactStatement } from "./statements";

const LOG = readLoggedChangesBinlog();

/** Reuses its buffer, as the reader of a member's files does. */
async function* split(log: Buffer, size: number): AsyncGenerator<Buffer> {
  const chunk = Buffer.alloc(size);
  for (let at = 0; at < log.length; at += size) yield chunk.subarray(0, log.copy(chunk, 0, at));
}

async function search(
  filter: Partial<TransactionFilter>,
  { log = LOG, size = 4_096, includesGtid = (_: string): boolean => true } = {},
): Promise<FoundTransaction[]> {
  const found: FoundTransaction[] = [];
  await searchBinlog(split(log, size), {
    filter: { tables: [], kinds: [], minRows: 0, ...filter },
    includesGtid,
    onMatch: (transaction) => void found.push(transaction),
  });
  return found;
}

const inLab = (name: string) => [{ database: "lab", name }];

describe("the search of a binary log", () => {
  test("counts the rows of every column type and row format", async () => {
    const expected = LOGGED_CHANGES.flatMap(([, ...lines]) => lines).map((line) =>
      [...String(line).matchAll(/\((\d+) rows?/g)].reduce((sum, [, rows]) => sum + Number(rows), 0),
    );
    expect((await search({})).map(({ rows }) => rows)).toEqual(expected);
  });

  test.each([1, 3, 100, 2 ** 20])("gives the same result for chunks of %i bytes", async (size) => {
    expect(await search({}, { size })).toEqual(await search({}));
  });

  test("names the changes that the filter excludes, without counting them", async () => {
    const found = await search({ tables: inLab("docs"), kinds: ["update"], minRows: 3 });
    expect(found.at(-1)).toMatchObject({
      rows: 3,
      changes: [
        { kind: "delete", database: "lab", table: "types", excluded: true },
        { kind: "update", database: "lab", table: "docs", rows: 3 },
      ],
    });
    expect(await search({ tables: inLab("docs"), minRows: 4 })).toEqual([]);
    expect(await search({ tables: inLab("docs"), kinds: ["delete"] })).toEqual([]);
  });

  test.each([
    ["COPY", ["CREATE", "TRUNCATE", "RENAME", "DROP"]],
    ["café", ["RENAME", "DROP", "DROP"]],
    ["unknown", ["DROP"]],
  ])("finds the DDL of table %s, including DROP DATABASE", async (name, verbs) => {
    const found = await search({ tables: inLab(name), kinds: ["ddl"] });
    expect(found.map(({ statement }) => statement?.split(" ")[0])).toEqual(verbs);
  });

  test("tells which tables and databases a statement creates or drops", async () => {
    const effects = (await search({}))
      .slice(-3)
      .map(({ changes }) => changes.map(({ table, effect }) => `${table} ${effect}`));
    expect(effects).toEqual([
      ["copy undefined", "café created"],
      ["café dropped", "parts dropped"],
      ["undefined dropped"],
    ]);
  });

  test("selects by GTID, and by a period that includes its limits", async () => {
    const all = await search({});
    const [sinceMicros, untilMicros] = [all[3]?.committedMicros, all[5]?.committedMicros];
    expect(await search({ sinceMicros, untilMicros })).toEqual(all.slice(3, 6));
    expect(await search({}, { includesGtid: (gtid) => gtid === all[4]?.gtid })).toEqual([all[4]]);
  });

  test("accepts a log that ends within a transaction only if that transaction is excluded", async () => {
    const all = await search({});
    const log = LOG.subarray(0, LOG.lastIndexOf("DROP DATABASE"));
    await expect(search({}, { log })).rejects.toThrow("ends in the middle of a transaction");
    expect(await search({}, { log, includesGtid: (gtid) => gtid !== all.at(-1)?.gtid })).toEqual(
      all.slice(0, -1),
    );
  });
});

test.each([
  [
    "ALTER USER 'a'@'%' IDENTIFIED BY \"pw\" REPLACE 'it''s'",
    "ALTER USER 'a'@'%' IDENTIFIED BY '***' REPLACE '***'",
  ],
  [
    "CREATE USER a IDENTIFIED WITH p AS 0x2441, b IDENTIFIED WITH p AS X'24'",
    "CREATE USER a IDENTIFIED WITH p AS '***', b IDENTIFIED WITH p AS X'***'",
  ],
  [
    "CREATE TABLE t (a INT)\n  CONNECTION='mysql://u:pw@host/t' -- pw\n",
    "CREATE TABLE t (a INT) CONNECTION='***'",
  ],
  ["CREATE EVENT e DO /*!80000 SET @a = 'pw' */ /* pw */", "CREATE EVENT e DO SET @a = '***'"],
  ["CREATE SERVER s OPTIONS (HOST 'a\\', PASSWORD 'pw')", "CREATE SERVER s OPTIONS (HOST '***' …"],
  ["CREATE SERVER s OPTIONS (PASSWORD 'cut sho", "CREATE SERVER s OPTIONS (PASSWORD '***'"],
])("redacts %s", (sql, expected) => {
  expect(redactStatement(sql, { isUnicode: true, hasAnsiQuotes: false })).toBe(expected);
});

test("free memory includes the page cache, and is unlimited without a cgroup limit", () => {
  const stat = "anon 600\nfile 350\nshmem 100\nanon_thp 200\n";
  expect(["1000\n", "max\n", ""].map((max) => computeFreeMemoryBytes(max, stat))).toEqual([
    300,
    Infinity,
    Infinity,
  ]);
});
