import { expect, test } from "vitest";
import type { Change } from "../run/reconciler";
import { membersReconciler } from "./reconciler";

const shop0 = { name: "shop-0", role: "replica", ready: true } as const;
const lastEnd = {
  at: "2026-11-21T12:00:00Z",
  how: "exited unexpectedly: SIGSEGV",
  errors: ["[ERROR] a", "[ERROR] b"],
};
const told = (before: object | undefined, after: object): unknown =>
  membersReconciler.events?.({
    before: before && { members: [before] },
    after: { phase: "Ready", members: [after] },
  } as Change);

test("reports an unexpected mysqld exit once, with its last errors", () => {
  const message = "mysqld on shop-0 exited unexpectedly: SIGSEGV. Last errors: [ERROR] a | [ERROR] b";
  expect(told(shop0, { ...shop0, lastEnd })).toEqual([{ reason: "MysqldEnded", message }]);
  expect(told({ ...shop0, lastEnd }, { ...shop0, lastEnd })).toEqual([]);
  expect(told(undefined, { ...shop0, lastEnd })).toEqual([]);
});
