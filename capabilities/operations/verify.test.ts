/** Tests the verify operation through full reconciliations. */
import { beforeEach, expect, test } from "vitest";
import { PlayedOperations } from "../../testkit/controller/playedOperations";
import type { VerifyReport } from "../../api/wire/verification";

let w: PlayedOperations;
beforeEach(async () => {
  w = new PlayedOperations();
  await w.ready();
});

function found(more: Partial<VerifyReport>): void {
  if (w.agents.compared !== "old") w.agents.compared = { ...w.agents.compared, ...more };
}
const DIFFERENT = { table: "app.orders", part: "id above 1000 up to 2000", what: "shop-2 has other values" };
const SKIPPED = { table: "app.log", part: "the whole table", what: "has no primary key" };

test("verify polls the primary until the comparison is complete", async () => {
  w.ask("same", { type: "verify" });
  found({ tablesDone: 1, rows: 17, at: "app.orders" });
  await w.run();
  expect(w.waits("same")).toBe("Waiting for shop-0 to compare app.orders, 1 of 2 tables, 17 rows.");
  found({ tablesDone: 2, rows: 170, done: true, skipped: [SKIPPED] });
  await w.run();
  expect(w.status("same").result).toBe(
    "The data is identical on shop-0, shop-1, shop-2: compared 2 tables and 170 rows. Not compared: app.log, the whole table: has no primary key.",
  );
  expect(new Set(w.agents.asked)).toEqual(new Set(["verify shop-0 uid-same"]));
});

test.each<[string, Partial<VerifyReport>, string]>([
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
  found(report);
  w.ask("same", { type: "verify" });
  await w.run();
  expect(w.status("same")).toMatchObject({ phase: "Failed", result });
});

test("verify is rejected with a remedy when the agent is from an older release", async () => {
  w.agents.compared = "old";
  w.ask("same", { type: "verify" });
  await w.run();
  expect(w.status("same").result).toBe(
    "Cannot verify the data: the agent of shop-0 is of an older release. Set spec.update.agent: now, and retry when the agent has been updated.",
  );
});
