import { expect, test } from "vitest";
import { parseGtidSet } from "../../../api/mysql/gtid";
import { selectBinlogFiles, type BinlogFileOutline } from "./searchLogs";

const UUID = "aaaaaaaa-0000-0000-0000-000000000001";
const HOUR = 3_600_000_000;

/** File n starts at hour n, and has transactions 10n + 1 to 10n + 10. */
const FILES: BinlogFileOutline[] = [1, 2, 3, 4].map((n) => ({
  path: String(n),
  bytes: 1,
  previousGtids: parseGtidSet(`${UUID}:1-${10 * n}`),
  firstCommitMicros: n * HOUR,
}));

const select = (wanted: string, period: object, files = FILES): string =>
  selectBinlogFiles(files, parseGtidSet(wanted && `${UUID}:${wanted}`), {
    tables: [],
    kinds: [],
    minRows: 0,
    ...period,
  })
    .map(({ path }) => path)
    .join("");

test.each([
  ["everything", "11-50", {}, "1234"],
  ["a period", "11-50", { sinceMicros: 2.5 * HOUR, untilMicros: 3.5 * HOUR }, "23"],
  ["a period that starts just after a rotation", "11-50", { sinceMicros: 4 * HOUR + 1 }, "34"],
  ["the transactions that no other pod has", "20:41", {}, "14"],
  ["nothing if other pods have every transaction", "", {}, ""],
])("selects the binary logs for %s", (_, wanted, period, expected) => {
  expect(select(wanted, period)).toBe(expected);
});

test("selects an unreadable binary log only if it may be needed", () => {
  const files = FILES.map((file) => (file.path === "2" ? { path: "2", bytes: 0 } : file));
  expect([select("25", {}, files), select("45", {}, files)]).toEqual(["12", "14"]);
});
