/** The entry point of `make test-drills` (test/README.md#disaster-drills). */
import { afterAll, beforeAll, test, type TestContext } from "vitest";
import { readPositiveNumberFromEnv } from "../../kit/command/environment";
import { USES_GROUP } from "../drillCluster";
import { hasDrillPassed } from "../results";
import { DRILLS } from "../rows";
import { DrillRunner } from "../runner";
import { selectDrillRuns, type DrillRun } from "../selection";

const drills = DRILLS.filter(({ excludesGroup }) => !excludesGroup || !USES_GROUP);
const runs = selectDrillRuns(drills, (process.env["ONLY"] ?? "").split(",").filter(Boolean));
const lastStartMs = Date.now() + readPositiveNumberFromEnv("MINUTES", 24 * 60) * 60_000;

let runner: DrillRunner;
beforeAll(async () => {
  runner = await DrillRunner.start();
});
afterAll(() => runner.close());

async function runUnlessSkipped(run: DrillRun, { skip }: TestContext): Promise<void> {
  skip(process.env["RESUME"] === "1" && hasDrillPassed(run.id), "passed in an earlier run");
  skip(Date.now() > lastStartMs, "the time given in MINUTES has elapsed");
  await runner.run(run);
}

const runsAlone = ({ drill, instances }: DrillRun) =>
  drill.disruptsOperator ??
  drill.takesNodeDown ??
  drill.measuresNodeDisks ??
  (drill.hasSecondSite && instances > 1);

for (const run of runs.filter((one) => !runsAlone(one)))
  test.concurrent(run.id, (context) => runUnlessSkipped(run, context));
for (const run of runs.filter(runsAlone)) test(run.id, (context) => runUnlessSkipped(run, context));
