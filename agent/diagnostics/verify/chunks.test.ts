/** Tests the queries that read table chunks, and how chunks are described, compared and sized. */
import { expect, test } from "vitest";
import { buildChunkEndQuery, describeTableChunk, buildChunkChecksumQuery } from "./chunks";
import { parseTableShape, type TableShape } from "./shape";
import { evaluateChunkChecksums } from "./compare";
import { computeNextChunkSize } from "./job";

const column = (
  name: string,
  type: string,
  position: number | null = null,
  prefix: number | null = null,
) => ({ name, type, whole: type, extra: "", position, prefix, bytes: "16384" });
const shape = (...columns: ReturnType<typeof column>[]): TableShape => parseTableShape("app", "t", columns)!;
const BY_ID = shape(column("id", "bigint", 1), column("f", "float"));
const BY_TWO = shape(column("a", "varchar", 1), column("b", "binary", 2));

test("builds indexable range conditions for single-column and composite keys", () => {
  expect(buildChunkChecksumQuery(BY_ID, { after: ["5"], upTo: ["9007199254740993"] }, true)).toMatch(
    /FORCE INDEX \(PRIMARY\) WHERE `id` > 5 AND `id` <= 9007199254740993 FOR SHARE$/,
  );
  expect(buildChunkEndQuery(BY_TWO, { after: ["o'x", "00FF"] }, 100)).toContain(
    "WHERE `a` >= 'o\\'x' AND (`a` > 'o\\'x' OR (`b` > X'00FF')) ORDER BY `a`, `b` LIMIT 99, 1",
  );
  expect(() => buildChunkChecksumQuery(BY_ID, { after: ["1 OR 1"] })).toThrow(
    "does not match the type of its primary key column",
  );
});

test.each([
  ["no primary key", shape(column("id", "int"))],
  ["an ENUM key, which does not sort by its text", shape(column("e", "enum", 1))],
  ["a prefix key", shape(column("t", "varchar", 1, 10))],
])("a table cannot be split into chunks if it has %s", (_, { primaryKey }) => expect(primaryKey).toEqual([]));

test("describes a chunk without revealing text from its rows", () => {
  expect(describeTableChunk(BY_ID, { after: ["5"], upTo: ["9"] }, 0, 4)).toBe("id above 5 up to 9");
  expect(describeTableChunk(BY_TWO, { upTo: ["Smith", "00"] }, 100, 50)).toBe(
    "about rows 101 to 150 by primary key",
  );
});

test.each([
  [{ shape: BY_ID.digest, rows: "2", sum: "7" }, "equal", undefined],
  [{ shape: BY_ID.digest, rows: "3", sum: "7" }, "different", "shop-1 has 3 rows instead of 2"],
  [{ shape: BY_ID.digest, rows: "2", sum: "8" }, "different", "shop-1 has different values"],
  [{ shape: "another", rows: "2", sum: "7" }, "different", "shop-1 has different columns"],
  [{}, "different", "the table is missing on shop-1"],
  [{ late: true }, "unknown", "shop-1 did not catch up in time"],
])("evaluates the checksum response %j as %s", (response, kind, description) => {
  const verdict = evaluateChunkChecksums(BY_ID, { rows: "2", sum: "7" }, [{ name: "shop-1", response }]);
  expect(verdict).toEqual({ kind, rows: 2, ...(description !== undefined && { description }) });
});

test.each([
  ["grows after a fast read", 1_000, 10, 25_000],
  ["is capped to keep locks small", 25_000, 50, 50_000],
  ["shrinks after a slow read", 50_000, 1_000, 12_500],
  ["never falls below the minimum", 2_000, 5_000, 1_000],
])("the chunk size %s", (_, rows, readMs, next) => expect(computeNextChunkSize(rows, readMs)).toBe(next));
