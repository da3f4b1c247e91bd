import { expect, test } from "vitest";
import {
  MYSQL_SERIES,
  listIntermediateSeries,
  findNextSeries,
  getSeriesSupportStatus,
  type MysqlSeries,
} from "./series";
import { compareSeries } from "./versions";

test("the MySQL series are listed oldest first", () => {
  const names = MYSQL_SERIES.map(({ name }) => name);
  expect([...names].sort(compareSeries)).toEqual(names);
});

/** Includes a hypothetical series that is numbered by year. */
const LATER: readonly MysqlSeries[] = [
  ...MYSQL_SERIES,
  { name: "28.4", supported: true, endOfLife: "2036-04-30", definerPrivileges: [], resetBinlogSql: "" },
];

test.each<[string, string, string, readonly string[]]>([
  ["a direct upgrade", "8.0", "8.4", []],
  ["an upgrade that skips one series", "8.0", "9.7", ["8.4"]],
  ["an upgrade that skips two series", "8.0", "28.4", ["8.4", "9.7"]],
  ["an upgrade to a year-numbered series", "9.7", "28.4", []],
  ["an unchanged series", "9.7", "9.7", []],
  ["a downgrade", "9.7", "8.0", []],
  ["an upgrade from an unknown series", "5.7", "9.7", []],
  ["an upgrade to an unknown series", "8.0", "9.6", []],
])("lists the intermediate series for %s", (_, before, after, between) =>
  expect(listIntermediateSeries(before, after, LATER)).toEqual(between),
);

test("finds the next series, except after the newest or an unknown one", () => {
  expect(["8.0", "8.4", "9.7", "28.4", "5.7"].map((name) => findNextSeries(name, LATER))).toEqual([
    ...["8.4", "9.7", "28.4"],
    ...[undefined, undefined],
  ]);
});

test.each([
  ["8.0", "2025-10-31", "supported"],
  ["8.0", "2025-11-05", "ending"],
  ["8.0", "2026-04-30T23:59:59Z", "ending"],
  ["8.0", "2026-05-01", "ended"],
  ["5.7", "2030-01-01", "supported"],
])("the support status of %s on %s is %s", (name, day, state) =>
  expect(getSeriesSupportStatus(name, new Date(day))).toBe(state),
);
