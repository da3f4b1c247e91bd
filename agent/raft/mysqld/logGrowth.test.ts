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
  { name: "nothing is written", samples: ["500", "500", "500-"], seconds: 0 },
  { name: "it hangs after many small commits", samples: ["100", "120", "140-"], seconds: 0 },
  { name: "a 300 MB commit blocks all others", samples: ["100", "100", "250-", "400-", "400-"], seconds: 75 },
  { name: "a 300 MB commit began between two samples", samples: ["100", "400", "400-"], seconds: 75 },
  { name: "the large commit has completed", samples: ["100", "400-", "400", "400"], seconds: 0 },
  { name: "a large commit goes to a new file", samples: ["127", "127", "80-"], seconds: 20 },
])("the disk gets $seconds extra seconds when $name", ({ samples, seconds }) => {
  expect(computeLargeCommitGraceMs(applySamples(...samples))).toBe(seconds * 1_000);
});
