/** Runs one of the disaster drills (test/drills) with a single instance. */
import { test } from "vitest";
import { TOTAL_LOSS_DRILL } from "../../drills/rows/lostMembers";
import { DrillRunner } from "../../drills/runner";

test("the loss of every instance raises one page, which clears when they return with every row", async () => {
  const runner = await DrillRunner.start();
  await runner
    .run({ id: "total-loss-1", drill: TOTAL_LOSS_DRILL, instances: 1 })
    .finally(() => runner.close());
});
