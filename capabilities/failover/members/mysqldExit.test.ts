import { expect, test } from "vitest";
import type { ClusterStatusChange } from "../../core/run/reconciler";
import { membersReconciler } from "./reconciler";

const shop0 = { name: "shop-0", role: "replica", ready: true } as const;
const lastEnd = {
  at: "2026-11-21T12:00:00Z",
  how: "exited unexpectedly: SIGSEGV",
  errors: ["[ERROR] a", "[ERROR] b"],
};
const buildEvents = (before: object | undefined, after: object): unknown =>
  membersReconciler.events?.({
    before: before && { members: [before] },
    after: { phase: "Ready", members: [after] },
  } as ClusterStatusChange);

test("reports an unexpected mysqld exit once, with its last errors", () => {
  const message = "mysqld on shop-0 exited unexpectedly: SIGSEGV. Last errors: [ERROR] a | [ERROR] b";
  expect(buildEvents(shop0, { ...shop0, lastEnd })).toEqual([{ reason: "MysqldEnded", message }]);
  expect(buildEvents({ ...shop0, lastEnd }, { ...shop0, lastEnd })).toEqual([]);
  expect(buildEvents(undefined, { ...shop0, lastEnd })).toEqual([]);
});
