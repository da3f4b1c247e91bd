/** Checks that the drills cover the shipped alerts. */
import { expect, test } from "vitest";
import { SHIPPED_ALERTS } from "./alertObserver";
import { listExpectedAlerts } from "./drill";
import { parseAlertKey } from "./drillCluster";
import { DRILLS } from "./rows";
import { selectDrillRuns } from "./selection";
import { UNDRILLED_ALERTS } from "./undrilledAlerts";

test("every shipped alert has either a drill or a stated reason for having none", () => {
  const drilled = selectDrillRuns(DRILLS, [])
    .flatMap(({ drill, instances }) => drill.stages.flatMap((stage) => listExpectedAlerts(stage, instances)))
    .map((key) => parseAlertKey(key).alert);
  const covered = [...new Set(drilled), ...Object.keys(UNDRILLED_ALERTS)];
  expect(covered.sort()).toEqual(SHIPPED_ALERTS.map(({ name }) => name).sort());
});
