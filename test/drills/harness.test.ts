/** Checks the pure parts of the drill harness. */
import { expect, test } from "vitest";
import { findFalseAlarms } from "./alertObserver";
import type { Drill } from "./drill";
import { readRunbookCommands, substituteRunbookNames } from "./runbook";
import { selectDrillRuns } from "./selection";
import { shortenRules } from "./shortenRules";

test("shortens delays and ranges within their bounds, and keeps thresholds", () => {
  const rule = { alert: "A", expr: "f(a[1m], b[5m], c[1d]) > 300", for: "5m", labels: {}, annotations: {} };
  expect(shortenRules([{ name: "group", rules: [rule] }])[0]?.rules).toMatchObject([
    { expr: "f(a[10000ms], b[15000ms], c[60000ms]) > 300", for: "15000ms" },
  ]);
});

test.each([
  ["PorpoiseNobodyWrites", 56, false],
  ["PorpoiseNobodyWrites", 57, true],
  ["PorpoiseMemberRestarting", 1, true],
  ["PorpoiseWritesMissTheirGoal", 120, true],
])("an unexpected %s that fires for %i s is a false alarm: %s", (alertname, seconds, isFalseAlarm) => {
  const notifications = [
    { status: "firing", labels: { alertname }, atMs: 0 },
    { status: "resolved", labels: { alertname }, atMs: seconds * 1_000 },
  ] as const;
  expect(findFalseAlarms(notifications, [])).toEqual(isFalseAlarm ? [alertname] : []);
  expect(findFalseAlarms(notifications, [alertname])).toEqual([]);
});

test("a missed availability objective is not a false alarm after a short outage", () => {
  const notifications = [
    { status: "firing", labels: { alertname: "PorpoiseNobodyWrites" }, atMs: 0 },
    { status: "resolved", labels: { alertname: "PorpoiseNobodyWrites" }, atMs: 16_000 },
    { status: "firing", labels: { alertname: "PorpoiseWritesMissTheirGoal" }, atMs: 16_000 },
    { status: "resolved", labels: { alertname: "PorpoiseWritesMissTheirGoal" }, atMs: 176_000 },
  ] as const;
  expect(findFalseAlarms(notifications, [])).toEqual([]);
});

test("reads a runbook's commands and fills in the alert's cluster and member", () => {
  const commands = readRunbookCommands("PorpoiseMemberDown", "Diagnosis");
  expect(commands.map((one) => substituteRunbookNames(one, { cluster: "west", member: "west-2" }))).toEqual([
    "kubectl porpoise status west",
    "kubectl describe pod west-2-0",
    "kubectl describe mysqluser west-exporter",
  ]);
});

test("selects drills by name or ID, and rejects an unknown name", () => {
  const drills = ["a", "b"].map((name): Drill => ({ name, instances: [1, 3], stages: [] }));
  expect(selectDrillRuns(drills, ["a", "b-3"]).map(({ id }) => id)).toEqual(["a-1", "a-3", "b-3"]);
  expect(() => selectDrillRuns(drills, ["c"])).toThrow("got c");
});
