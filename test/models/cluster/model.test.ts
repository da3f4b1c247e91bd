/** The quick form of the model test. SEQUENCES and SEED select more sequences, or other ones. */
import { expect, test } from "vitest";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { runSeed } from "./sequences";
import { QUICK_FORM } from "./simulated/environment";
import { chooseTestSize } from "../../kit/variants";

const firstSeed = readPositiveNumberFromEnv("SEED", 1);
const seeds = Array.from(
  { length: readPositiveNumberFromEnv("SEQUENCES", chooseTestSize({ quick: 12, full: 60 })) },
  (_, index) => firstSeed + index,
);

test.each(seeds)("the changes, mistakes and reverts of seed %i break no rule", async (seed) => {
  const { administrator, violation } = await runSeed(QUICK_FORM, seed, true);
  if (violation) expect.fail(administrator.describe(violation));
});
