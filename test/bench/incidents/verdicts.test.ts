import { describe, expect, test } from "vitest";
import { ALL_ROWS, ROW_INCIDENTS, type IncidentName } from "./plan";
import type { IncidentRecord } from "./record";
import { buildIncidentReport, formatMarkdownReport } from "./report";
import { GOALS, evaluateGoal, type Goal, type Verdict } from "./verdicts";

const trial = (incident: IncidentName, fields: Partial<IncidentRecord> = {}): IncidentRecord => ({
  build: "current",
  commit: "abc",
  row: ALL_ROWS.find((row) => (ROW_INCIDENTS[row] as readonly string[]).includes(incident)) ?? 2,
  incident,
  index: 0,
  at: "2026-01-01T00:00:00Z",
  trialMs: 10_000,
  load: 12,
  downtimeMs: 1_000,
  backlogMs: 10_000,
  clientErrors: 0,
  mysqldKills: 0,
  poolReadOnlyErrors: 0,
  poolRecovered: true,
  ...fields,
});
const repeat = (n: number, one: IncidentRecord): IncidentRecord[] => Array<IncidentRecord>(n).fill(one);
const evaluate = (id: string, trials: readonly IncidentRecord[]) =>
  evaluateGoal(GOALS.find((goal) => goal.id === id) as Goal, trials);

const crash = trial("group-killed", { causeNamed: true, capped: false });
const refusal = trial("group-switchover", { causeNamed: true, switchoverRefused: true });
const slowLaggard = { downtimeMs: 9_000, winner: "laggard" } as const;

describe("the verdict of a row", () => {
  test.each<[string, Verdict, string, IncidentRecord[]]>([
    [
      "1",
      "met",
      "the pool saw no read-only member",
      [trial("killed"), trial("formation", { poolRecovered: undefined })],
    ],
    ["1", "missed", "the pool got error 1290 and recovered", [trial("killed", { poolReadOnlyErrors: 1 })]],
    ["1", "missed", "the pool did not recover", [trial("frozen", { poolRecovered: false })]],
    [
      "2a",
      "met",
      "lag doubles the downtime",
      [trial("killed"), trial("killed-one-lags", { downtimeMs: 2_000 })],
    ],
    [
      "2a",
      "missed",
      "the laggard wins once in three trials",
      [trial("killed"), ...repeat(2, trial("killed-one-lags")), trial("killed-one-lags", slowLaggard)],
    ],
    [
      "2a",
      "met",
      "the slow laggard alone had the last commits",
      [
        trial("killed"),
        trial("killed-one-lags"),
        trial("killed-one-lags", { ...slowLaggard, onlyLaggardHadLastCommits: true }),
      ],
    ],
    ["2a", "inconclusive", "there is no trial without lag", [trial("killed-one-lags"), trial("lost")]],
    [
      "2b",
      "missed",
      "only a slow crash would excuse it",
      [trial("killed", { downtimeMs: 9_000 }), trial("lost"), trial("lost-one-lags", slowLaggard)],
    ],
    [
      "3",
      "met",
      "the downtime is 1.5 restarts",
      [trial("killed-both-lag", { downtimeMs: 6_000, restartMs: 4_000 })],
    ],
    [
      "3",
      "missed",
      "one trial exceeds 1.5 times its own restart",
      [
        trial("killed-both-lag", { restartMs: 9_000 }),
        trial("killed-both-lag", { downtimeMs: 6_100, restartMs: 4_000 }),
      ],
    ],
    [
      "3",
      "inconclusive",
      "the backlog ends soon after the restart",
      [trial("killed-both-lag", { restartMs: 8_000 })],
    ],
    [
      "4",
      "inconclusive",
      "the drain delay outlasted the backlog",
      [trial("evicted-both-lag", { backlogMs: -500 })],
    ],
    ["4", "met", "the primary waited", [trial("evicted-both-lag", { backlogMs: 10_000 })]],
    [
      "4",
      "missed",
      "clients waited for the backlog",
      [trial("deleted-both-lag", { downtimeMs: 8_000, backlogMs: 10_000 })],
    ],
    ["5", "met", "the group behaves as Raft does", [crash, refusal]],
    ["5", "inconclusive", "no switchover was tried", [crash]],
    ["5", "missed", "the readers had to be closed", [{ ...crash, capped: true }, refusal]],
    ["5", "missed", "the switchover went ahead", [crash, { ...refusal, switchoverRefused: false }]],
    ["5", "missed", "the status named no cause", [crash, { ...refusal, causeNamed: false }]],
    [
      "6",
      "met",
      "one stall in 20 kills mysqld",
      [...repeat(19, trial("frozen")), trial("frozen", { mysqldKills: 1 })],
    ],
    [
      "6",
      "missed",
      "two stalls in 20 disturb clients",
      [...repeat(18, trial("frozen")), ...repeat(2, trial("short-cut", { clientErrors: 1 }))],
    ],
    [
      "6",
      "inconclusive",
      "the timeout was always lengthened",
      [trial("frozen", { timeoutLengthened: true })],
    ],
    ["7a", "met", "a failover needed no clone", [trial("long-cut", { elections: 1, clones: 0 })]],
    ["7a", "missed", "a failover needed a clone", [trial("port-blocked", { elections: 3, clones: 1 })]],
    ["7a", "inconclusive", "no cut caused a failover", [trial("long-cut", { elections: 0, clones: 0 })]],
    [
      "7b",
      "missed",
      "the status reports 3 s of 13 s",
      [trial("port-blocked", { downtimeMs: 13_000, reportedMs: 3_000 })],
    ],
    [
      "7b",
      "met",
      "the status reports 3 s as a minimum",
      [trial("port-blocked", { downtimeMs: 13_000, reportedMs: 3_000, reportedIsMinimum: true })],
    ],
    ["8", "met", "nothing was killed", [trial("formation"), trial("minute-of-writes")]],
    ["8", "missed", "mysqld was killed", [trial("formation", { mysqldKills: 1 })]],
    ["8", "inconclusive", "the machine was not busy", [trial("formation", { load: 4 })]],
    ["all", "missed", "a row is missing", [trial("killed", { lost: 1 })]],
    ["all", "inconclusive", "a trial failed", [trial("killed"), trial("lost", { failed: "timed out" })]],
  ])("row %s is %s if %s", (id, verdict, _, trials) => {
    expect(evaluate(id, trials)?.verdict).toBe(verdict);
  });

  test("a capped downtime is reported as a minimum", () => {
    expect(evaluate("5", [{ ...crash, capped: true, downtimeMs: 20_400 }])?.summary).toContain(
      "crash at least 20.4 s",
    );
  });
});

test("the report judges each build separately, and gives the commit, n and load", () => {
  const report = buildIncidentReport([
    trial("killed-both-lag", {
      build: "baseline",
      commit: "old",
      downtimeMs: 10_000,
      restartMs: 4_000,
      load: 2,
    }),
    trial("killed-both-lag", { downtimeMs: 5_000, restartMs: 4_000, load: 3 }),
    trial("killed-both-lag", { failed: "timed out", load: 4 }),
  ]);
  const lines = formatMarkdownReport(report).split("\n");
  expect(lines[0]).toBe("| Row | Incident | Goal | Baseline old | Current abc |");
  expect(lines.find((line) => line.startsWith("| 3 "))).toContain(
    "| **missed**, ratio 2.5: 10.0 s; restart 4.0 s (n = 1, load 2 to 2) | **inconclusive**, ratio 1.25: 5.0 s; restart 4.0 s (n = 1, 1 failed, load 3 to 4) |",
  );
  expect(lines.find((line) => line.startsWith("| 4 "))).toContain("| not run | not run |");
});
