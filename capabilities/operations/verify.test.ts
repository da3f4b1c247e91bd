/** Tests the verify operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { OperationTestHarness } from "../../test/kit/controller/operationHarness";
import type { DataVerificationReport } from "../../api/wire/verification";

let harness: OperationTestHarness;
beforeEach(async () => {
  harness = new OperationTestHarness();
  await harness.createReadyCluster();
});

function updateReport(more: Partial<DataVerificationReport>): void {
  harness.agents.verificationReport = { ...harness.agents.verificationReport, ...more };
}
const DIFFERENT = { table: "app.orders", part: "id above 1000 up to 2000", what: "shop-2 has other values" };
const SKIPPED = { table: "app.log", part: "the whole table", what: "has no primary key" };

test("verify polls the primary until the comparison is complete", async () => {
  harness.createOperation("same", { type: "verify" });
  updateReport({ tablesDone: 1, rows: 17, at: "app.orders" });
  await harness.reconcile();
  expect(harness.getProgressMessage("same")).toBe(
    "Waiting for shop-0 to compare app.orders, 1 of 2 tables, 17 rows.",
  );
  updateReport({ tablesDone: 2, rows: 170, done: true, skipped: [SKIPPED] });
  await harness.reconcile();
  expect(harness.status("same").result).toBe(
    "The data is identical on shop-0, shop-1, shop-2: compared 2 tables and 170 rows. Not compared: app.log, the whole table: has no primary key.",
  );
  expect(new Set(harness.agents.requests)).toEqual(new Set(["verify shop-0 uid-same"]));
});

test.each<[string, Partial<DataVerificationReport>, string]>([
  [
    "verify fails and names the table and key range of a difference",
    { done: true, different: [DIFFERENT] },
    "Found differences in app.orders, id above 1000 up to 2000: shop-2 has other values.",
  ],
  [
    "verify fails when the comparison is interrupted",
    { failure: "shop-0 does not lead any more" },
    "The comparison failed: shop-0 does not lead any more.",
  ],
])("%s", async (_, report, result) => {
  updateReport(report);
  harness.createOperation("same", { type: "verify" });
  await harness.reconcile();
  expect(harness.status("same")).toMatchObject({ phase: "Failed", result });
});
