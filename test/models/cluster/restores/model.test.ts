/** The quick form of the restore model. SEQUENCES and SEED select more sequences, or other ones. */
import { expect, test } from "vitest";
import { readPositiveNumberFromEnv } from "../../../kit/command/environment";
import { chooseTestSize } from "../../../kit/variants";
import { generateSequence } from "./generator";
import { describeFailure, runSequence, shrink } from "./sequences";

const firstSeed = readPositiveNumberFromEnv("SEED", 1);
const seeds = Array.from(
  { length: readPositiveNumberFromEnv("SEQUENCES", chooseTestSize({ quick: 18, full: 60 })) },
  (_, index) => firstSeed + index,
);

test.each(seeds)(
  "the restores and faults of seed %i lose no write and leave no work unfinished",
  async (seed) => {
    const outcome = await runSequence(generateSequence(seed));
    if (outcome.violation) expect.fail(describeFailure(await shrink(outcome)));
  },
);
