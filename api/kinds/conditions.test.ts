import { expect, test } from "vitest";
import {
  CONDITION_REASONS,
  CONDITIONS_BY_KIND,
  isConditionAbnormal,
  setCondition,
  type ObservedCondition,
} from "./conditions";

const [T1, T2] = ["2026-11-21T10:00:00Z", "2026-11-21T11:00:00Z"];
const down: ObservedCondition = {
  type: "Available",
  status: "False",
  reason: "NoPrimary",
  message: "shop has no primary.",
};
const up: ObservedCondition = {
  type: "Available",
  status: "True",
  reason: "AsExpected",
  message: "shop-0 takes writes.",
};

test("updates lastTransitionTime when the status changes, but not when only the message does", () => {
  const first = setCondition([], down, T1);
  const reworded = setCondition(first, { ...down, reason: "NoQuorum", message: "1 of 3 voters lives." }, T2);
  expect(reworded).toEqual([
    { ...down, reason: "NoQuorum", message: "1 of 3 voters lives.", lastTransitionTime: T1 },
  ]);
  expect(setCondition(reworded, up, T2)).toEqual([{ ...up, lastTransitionTime: T2 }]);
});

test("returns the same list for an unchanged condition and preserves other conditions", () => {
  const list = setCondition(setCondition([], up, T1), { ...up, type: "Ready" }, T1);
  expect(setCondition(list, up, T2)).toBe(list);
  expect(setCondition(list, down, T2).map(({ type, status }) => [type, status])).toEqual([
    ["Available", "False"],
    ["Ready", "True"],
  ]);
});

test.each([
  ["Available", "True", false],
  ["Available", "Unknown", true],
  ["Stalled", "True", true],
  ["Reconciling", "False", false],
  ["Failed", "True", true],
  ["Failed", "False", false],
] as const)("%s=%s is abnormal: %s", (type, status, bad) =>
  expect(isConditionAbnormal({ type, status })).toBe(bad),
);

test("every condition belongs to a kind, and every kind starts with Ready or Complete", () => {
  const usedTypes = new Set<string>(Object.values(CONDITIONS_BY_KIND).flat());
  expect([...usedTypes].sort()).toEqual(Object.keys(CONDITION_REASONS).sort());
  for (const types of Object.values(CONDITIONS_BY_KIND)) expect(types[0]).toMatch(/^(Ready|Complete)$/);
});
