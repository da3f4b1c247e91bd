import { expect, test } from "vitest";
import known from "../generated/variables-9.7.json";
import {
  SUPPORTED_MYSQL_SERIES,
  parseMysqlVersion,
  extractPatchVersion,
  getMysqlSeriesName,
  getShippedPatchVersion,
} from "./versions";

test("a shipped patch version belongs to its series", () => {
  const shipped = SUPPORTED_MYSQL_SERIES.flatMap((series) => {
    const patch = getShippedPatchVersion(series);
    return patch === undefined ? [] : [[series, parseMysqlVersion(patch)?.series]];
  });
  expect(shipped).toEqual([["9.7", "9.7"]]);
  expect(getShippedPatchVersion("9.8")).toBeUndefined();
});

test("the option list was generated from the shipped patch version", () => {
  expect(getShippedPatchVersion("9.7")).toBe(known.version);
});

test.each([
  ["9.7.4-2", "9.7.4"],
  ["9.7.4-log", "9.7.4"],
  ["9.7.4", "9.7.4"],
  ["9.7", undefined],
  [undefined, undefined],
])("server version %s has patch version %s", (reported, patch) =>
  expect(extractPatchVersion(reported)).toBe(patch),
);

test.each([
  ["9.7", "9.7"],
  ["9.7.4", "9.7"],
  ["latest", "latest"],
])("version %s belongs to series %s", (version, series) => expect(getMysqlSeriesName(version)).toBe(series));
