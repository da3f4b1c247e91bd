import { expect, test } from "vitest";
import type { FaultImpact } from "../test/kit/faults/incident";
import { describeRejoinMethod, formatFailoverRow, formatQuickstartNextSteps } from "./output";

const one: FaultImpact = {
  before: { primary: "shop-0", term: 1 },
  after: { primary: "shop-1", term: 2 },
  outage: { lastOkAt: 0, firstOkAt: 812, durationMs: 812 },
  writerGapsMs: [812],
  rejoin: { method: "rewind", discardedGtids: "a:7" },
  healthyAfterMs: 4260,
  unexplainedElections: 0,
};

test("a failover row shows the downtime, the new primary and the new term", () => {
  expect(formatFailoverRow("SIGKILL", one)).toEqual([
    "SIGKILL",
    "812 ms",
    "shop-0 -> shop-1",
    "1 -> 2",
    "after a rewind, 4.3 s after the fault",
  ]);
});

test("describes how the old primary rejoined and which transactions it discarded", () => {
  expect(describeRejoinMethod({ rejoin: { method: "kept" } })).toBe("with all its data");
  expect(describeRejoinMethod({ rejoin: { method: "clone" } })).toBe("after a new clone");
  expect(describeRejoinMethod({ rejoin: { method: "clone", discardedGtids: "a:7" } })).toBe(
    "after a new clone (discarded unacknowledged transactions: a:7)",
  );
});

test("the quickstart's next steps include the cluster's current status", () => {
  expect(formatQuickstartNextSteps("NAME\nshop\n")).toContain("    shop");
});
