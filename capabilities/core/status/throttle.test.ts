import { expect, test } from "vitest";
import { throttleStatusUpdate } from "./throttle";
import { computeMergePatch } from "../../../lib/kube/patch";
import type { ClusterStatus } from "../reconciler/statusFacts";

const member = (values: object = {}) => ({
  name: "shop-0",
  role: "primary" as const,
  ready: true,
  phase: "serves",
  executed: "a:1-5",
  lag: "3ms",
  disk: { free: "5000Mi", total: "10000Mi" },
  ...values,
});
const status = (values: object = {}, members = [member()]): ClusterStatus => ({
  phase: "Ready",
  term: 3,
  lag: "3ms",
  members,
  ...values,
});

/** The 30 s slots, out of ten, in which this UID's volatile values are written. */
const due = [...Array(10).keys()].filter((part) => {
  const changed = status({}, [member({ executed: "a:1-6" })]);
  const now = new Date(part * 30_000 + 1);
  return throttleStatusUpdate(status(), changed, { now, uid: "u1" }) === changed;
});
const notDue = { now: new Date(((due[0] ?? 0) + 1) * 30_000), uid: "u1" };

test("writes volatile values in one slot out of ten", () => {
  expect(due).toHaveLength(1);
});

test.each([
  ["a GTID", {}, { executed: "a:1-6" }],
  ["a few milliseconds of lag", { lag: "40ms" }, { lag: "40ms" }],
  ["less than 1% of the disk", {}, { disk: { free: "4950Mi", total: "10000Mi" } }],
])("skips the status write if the only change is %s", (_what, values, members) => {
  const before = status();
  expect(throttleStatusUpdate(before, status(values, [member(members)]), notDue)).toBe(before);
});

test.each([
  ["a role", {}, { role: "replica", executed: "a:1-6" }],
  ["a lag of seconds", { lag: "2500ms" }, { lag: "2500ms" }],
  ["a member that stops replicating", {}, { lag: undefined, ready: false }],
  ["a large drop in free space", {}, { disk: { free: "4000Mi", total: "10000Mi" } }],
  ["a larger disk", {}, { disk: { free: "5000Mi", total: "20000Mi" } }],
  ["the term", { term: 4 }, {}],
  ["the phase", { phase: "Degraded" }, {}],
])("writes the full status for a significant change: %s", (_what, values, members) => {
  const after = status(values, [member({ executed: "a:1-9", ...members })]);
  expect(throttleStatusUpdate(status(), after, notDue)).toBe(after);
});

test("ignores the order in which the API server returns fields", () => {
  const sorted = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(sorted);
    if (typeof value !== "object" || value === null) return value;
    const entries = Object.entries(value).sort(([a], [b]) => a.localeCompare(b));
    return Object.fromEntries(entries.map(([key, one]) => [key, sorted(one)]));
  };
  expect(computeMergePatch(sorted(status()), status())).toBeUndefined();
  expect(computeMergePatch(sorted(status()), status({}, [member({ ready: false })]))).toHaveProperty(
    "members",
  );
  const before = sorted(status()) as ClusterStatus;
  expect(throttleStatusUpdate(before, status({}, [member({ executed: "a:1-6" })]), notDue)).toBe(before);
});

test("does not throttle the status of a cluster that was not Ready", () => {
  const after = status({}, [member({ executed: "a:1-6" })]);
  expect(throttleStatusUpdate(status({ phase: "Degraded" }), after, notDue)).toBe(after);
  expect(throttleStatusUpdate(undefined, after, notDue)).toBe(after);
});
