import { expect, test } from "vitest";
import { checkRows, type RowFindings, type RowSnapshot } from "./rowChecker";

const UUID = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";
const primary: RowSnapshot = {
  instance: "shop-0",
  rows: new Set(["a", "b"]),
  executedGtids: `${UUID}:1-9`,
  checksums: { t: "1" },
};
const checksum = (table: string, actual: string, expected: string): Partial<RowFindings> => ({
  divergences: [{ kind: "checksum", table, actual, expected }],
});

test.each<[string, Partial<RowSnapshot>, Partial<RowFindings>]>([
  ["nothing in an identical replica", { receivedGtids: `${UUID}:3-9` }, {}],
  ["nothing in a row of unknown outcome", { rows: new Set(["a", "b", "c"]) }, {}],
  ["a lost row", { rows: new Set(["a"]) }, { lost: ["b"] }],
  ["an unexpected row", { rows: new Set(["a", "b", "d"]) }, { unexpected: ["d"] }],
  ["an errant transaction", { executedGtids: `${UUID}:1-10` }, { divergences: [{ kind: "errantGtids" }] }],
  ["a missing transaction", { executedGtids: `${UUID}:1-8` }, { divergences: [{ kind: "missingGtids" }] }],
  [
    "an errant relay log",
    { receivedGtids: `${UUID}:10` },
    { divergences: [{ kind: "receivedErrantGtids" }] },
  ],
  ["a different checksum", { checksums: { t: "2" } }, checksum("t", "2", "1")],
  ["a missing table", { checksums: {} }, checksum("t", "none", "1")],
  ["an additional table", { checksums: { t: "1", u: "5" } }, checksum("u", "5", "none")],
])("the row checker finds %s", (_, change, expected) => {
  const findings = checkRows(
    { ...primary, ...change },
    { acknowledged: ["a", "b"], unknown: ["c"] },
    primary,
  );
  expect(findings).toEqual({ lost: [], unexpected: [], divergences: [], ...expected });
});

test("the row checker allows other rows if the writes of unknown outcome are not listed", () => {
  expect(checkRows(primary, { acknowledged: ["a"] }).unexpected).toEqual([]);
});
