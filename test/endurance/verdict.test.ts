import { expect, test } from "vitest";
import type { WriteLogEntry } from "../kit/clients/outage";
import { INCIDENT_INTERVAL_MS, planIncidents } from "./plan";
import {
  checkRecoveredRows,
  findIncidentAt,
  listUsageTrends,
  listWriteOutages,
  type UsageSample,
} from "./verdict";

const RUN_MS = 130 * 60_000;

test("a full run has every kind of incident, and restarts our processes only in its first half", () => {
  const plan = planIncidents(1, RUN_MS, INCIDENT_INTERVAL_MS);
  expect(plan).toEqual(planIncidents(1, RUN_MS, INCIDENT_INTERVAL_MS));
  expect(plan).not.toEqual(planIncidents(2, RUN_MS, INCIDENT_INTERVAL_MS));
  expect(new Set(plan.map(({ kind }) => kind)).size).toBe(17);
  const late = plan.filter(({ offsetMs }) => offsetMs >= RUN_MS / 2);
  expect(late).toHaveLength(17);
  expect(late.filter(({ kind }) => /deleted|node|agent|api-server/.test(kind))).toEqual([]);
});

const entries: WriteLogEntry[] = [
  { writer: 0, seq: 1, at: 100, outcome: "ok" },
  { writer: 0, seq: 2, at: 200, outcome: "unknown" },
  { writer: 0, seq: 3, at: 1_300, outcome: "ok" },
  { writer: 0, seq: 4, at: 1_400, outcome: "ok" },
];

test("a write of unknown outcome does not end an outage", () => {
  expect(listWriteOutages(entries, 500)).toEqual([{ endedAtMs: 1_300, durationMs: 1_200 }]);
});

test.each([
  ["may lack the row in flight", [1], [], []],
  ["may have the row in flight", [1, 3], [], []],
  ["must have an acknowledged row", [], [1], []],
  ["must not have a row that the source lacks", [1, 2], [], [2]],
  ["must not have a later row", [1, 3, 4], [], [4]],
])("a recovery %s", (_, restored, lost, unexpected) => {
  const toRows = (all: number[]) => all.map((seq) => `r/0/${seq}`);
  const rows = { restoredRows: new Set(toRows(restored)), finalRows: new Set(toRows([1, 3, 4])) };
  expect(checkRecoveredRows(entries, { run: "r", targetMs: 1_000, ...rows })).toMatchObject({
    lost: toRows(lost),
    unexpected: toRows(unexpected),
  });
});

test.each([
  ["levels off", [10, 50, 80, 85], 1, undefined],
  ["keeps growing", [10, 30, 50, 70], 1, "agent grew from 50 to 70 MiB"],
  ["is reset by a restart", [10, 30, 50, 10], 2, "agent restarted, so its MiB cannot be compared"],
])("memory that %s", (_, values, lastPid, problem) => {
  const samples = values.map((value, atMs): UsageSample => ({
    subject: "agent",
    unit: "MiB",
    value,
    atMs,
    pid: atMs < 3 ? 1 : lastPid,
  }));
  expect(listUsageTrends(samples, 0, 4).map((trend) => trend.problem)).toEqual([problem]);
});

test("an election belongs to the running incident, although the previous one has only just ended", () => {
  const [first, second] = planIncidents(1, RUN_MS, INCIDENT_INTERVAL_MS);
  const incidents = [
    { ...first, startedAtMs: 0, recoveredAtMs: 5_000 },
    { ...second, startedAtMs: 5_000, recoveredAtMs: 20_000 },
  ];
  expect(findIncidentAt(incidents, 8_000, 10_000)).toBe(incidents[1]);
});
