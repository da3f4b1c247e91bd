import { expect, test } from "vitest";
import type { ClusterCondition, ClusterPhase, ClusterStatus } from "../reconciler/statusFacts";
import { computeTestClusterEvents } from "../../../test/kit/controller/status";

function status(phase: ClusterPhase, ...conditions: readonly [string, string, string][]): ClusterStatus {
  const lastTransitionTime = "2026-11-21T12:00:00Z";
  const made = conditions.map(([type, state, reason]) => {
    return { type, status: state, reason, message: `${type}.`, lastTransitionTime } as ClusterCondition;
  });
  return { phase, conditions: made };
}

const pending = status("Ready", ["ConfigApplied", "False", "RestartPending"]);
const applied: readonly [string, string, string] = ["ConfigApplied", "True", "AsExpected"];
const reasons = (before: ClusterStatus | undefined, after: ClusterStatus) =>
  computeTestClusterEvents(before, after, {}).map(({ reason }) => reason);

test("emits ConfigApplied when the last pending restart completes", () => {
  expect(reasons(pending, status("Ready", [...applied]))).toEqual(["ConfigApplied"]);
  expect(reasons(pending, status("Degraded", ["ConfigApplied", "Unknown", "AsExpected"]))).toEqual([
    "ConfigApplied",
  ]);
  expect(reasons(pending, pending)).toEqual([]);
  expect(reasons(status("Ready", [...applied]), status("Ready", [...applied]))).toEqual([]);
  expect(reasons(pending, status("Stopped", ["ConfigApplied", "Unknown", "AsExpected"]))).toEqual([
    "Stopped",
  ]);
  expect(reasons(undefined, status("Ready", [...applied]))).toEqual([]);
});

test("emits one event when a running mysqld rejects an option", () => {
  const rejected = status("Ready", ["ConfigApplied", "False", "Rejected"]);
  expect(reasons(status("Ready", [...applied]), rejected)).toEqual(["Refused"]);
  expect(reasons(rejected, rejected)).toEqual([]);
});
