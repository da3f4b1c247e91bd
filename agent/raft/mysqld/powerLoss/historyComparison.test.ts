import { expect, test } from "vitest";
import { parseGtidSet } from "../../../../api/mysql/gtid";
import { HistoryComparison } from "./historyComparison";
test("a statement that the leader logged before the empty transaction for a replica's FLUSH is still applied", () => {
  const [leader, replica] = [1, 2].map((n) => `00000000-0000-4000-8000-00000000000${n}`);
  const comparison = new HistoryComparison(parseGtidSet(`${leader}:2,${replica}:1`));
  comparison.add({ gtid: `${leader}:1`, kind: "statement" });
  comparison.add({ gtid: `${leader}:2`, kind: "rows" });
  comparison.add({ gtid: `${leader}:3`, kind: "statement" });
  comparison.add({ gtid: `${replica}:1`, kind: "harmless" });
  expect(comparison.verdict).toEqual({ isSound: true, unrecordedGtids: `${leader}:1` });
});
