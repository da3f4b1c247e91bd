/** The quick form of the model-based test of a store. SEQUENCES and SEED select more sequences, or other ones. */
import { expect, test } from "vitest";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { runSequence, shrinkSequence } from "./sequences";
import { generateSteps } from "./steps";
import { createTally, type Tally } from "./world";

const QUICK_SEQUENCES = 10;
const firstSeed = readPositiveNumberFromEnv("SEED", 1);
const seeds = Array.from(
  { length: readPositiveNumberFromEnv("SEQUENCES", QUICK_SEQUENCES) },
  (_, index) => firstSeed + index,
);
const total = createTally();

test.each(seeds)("the life of a backup store with seed %i breaks no rule", async (seed) => {
  const steps = generateSteps(seed);
  const { tally, violations } = await runSequence(steps);
  for (const name of Object.keys(total) as (keyof Tally)[]) total[name] += tally[name];
  for (const rule of violations.keys())
    expect.fail(
      `Seed ${seed} breaks rule ${rule}. The shrunk steps are:\n${await shrinkSequence(steps, rule)}`,
    );
});

// A product that deletes nothing and refuses every restore would break few of the rules.
if (seeds.length >= QUICK_SEQUENCES)
  test("the sequences expire backups, prune segments, report holes and plan restores", () => {
    if (seeds.length > QUICK_SEQUENCES) console.info(total);
    expect(Object.entries(total).filter(([, count]) => count === 0)).toEqual([]);
  });
