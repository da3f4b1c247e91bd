import { expect, test } from "vitest";
import type { DataOptions } from "../../../api/mysql/dataOptions";
import { splitIntoOptionRuns } from "./optionRuns";
import type { PointInTimeRecoveryPlan } from "./plan";

const FORMAT = { lower_case_table_names: "1" };
const TOKYO = { default_time_zone: "Asia/Tokyo" };
const ASSUMED = { ngram_token_size: "3" };

test.each<[string, DataOptions | undefined, (DataOptions | undefined)[], [number, DataOptions][]]>([
  [
    "uses the target cluster's options until the first record",
    undefined,
    [undefined, {}],
    [
      [1, ASSUMED],
      [1, {}],
    ],
  ],
  [
    "keeps the options across segments without a record",
    TOKYO,
    [undefined, TOKYO, {}, undefined],
    [
      [2, TOKYO],
      [2, {}],
    ],
  ],
  [
    "ignores other options and file formats in a record",
    {},
    [{ init_file: "x", innodb_data_file_path: "/x:1M" }],
    [[1, {}]],
  ],
])("a replay %s", (_, ofBackup, ofSegments, expected) => {
  const plan = {
    base: { manifest: { options: FORMAT, dataOptions: ofBackup } },
    segments: ofSegments.map((dataOptions) => ({ dataOptions })),
  } as unknown as PointInTimeRecoveryPlan;
  expect(
    splitIntoOptionRuns(plan, ASSUMED).map(({ segments, options }) => [segments.length, options]),
  ).toEqual(expected.map(([count, options]) => [count, { ...options, ...FORMAT }]));
});
