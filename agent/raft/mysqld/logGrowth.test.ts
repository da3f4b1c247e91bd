import { expect, test } from "vitest";
import { computeLargeCommitGraceMs, updateBinlogGrowth, type BinlogGrowth } from "./logGrowth";

const MB = 2 ** 20;

/**
 * Feeds in binary log sizes in MB. A trailing "-" means that nothing has committed since the previous sample.
 */
const applySamples = (...all: readonly string[]): BinlogGrowth | undefined =>
  all.reduce<BinlogGrowth | undefined>(
    (last, sample) => updateBinlogGrowth(last, parseInt(sample) * MB, !sample.endsWith("-")),
    undefined,
  );

test.each([
  { name: "nothing is written", seen: ["500", "500", "500-"], seconds: 0 },
  {
    name: "it hangs after many small commits",
    seen: ["100", "120", "140-"],
    seconds: 0,
  },
  { name: "a 300 MB commit blocks all others", seen: ["100", "100", "250-", "400-", "400-"], seconds: 75 },
  { name: "a 300 MB commit began between two samples", seen: ["100", "400", "400-"], seconds: 75 },
  { name: "the large commit has completed", seen: ["100", "400-", "400", "400"], seconds: 0 },
  { name: "a large commit goes to a new file", seen: ["127", "127", "80-"], seconds: 20 },
])("the disk gets $seconds extra seconds when $name", ({ seen, seconds }) => {
  expect(computeLargeCommitGraceMs(applySamples(...seen))).toBe(seconds * 1_000);
});
