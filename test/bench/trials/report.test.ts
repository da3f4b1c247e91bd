import { describe, expect, test } from "vitest";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { PUBLISHED_RESULTS_DIRECTORY } from "../../kit/command/result";
import { computeMeanPhaseDurations, renderPhaseChart } from "./phaseChart";
import { parseTrialLog, type FailoverTrialRecord } from "./trialLog";
import { formatTrialCsv, parseTrialCsv } from "./csv";
import {
  renderFailoverChart,
  PUBLISHED_FAILOVER_ROWS,
  findRowsWithTooFewTrials,
  buildFailoverResultRows,
  computeSafetyTotals,
  listTrialDurations,
} from "./report";
import {
  hasBacklog,
  isFaultSupportedByBaseline,
  FAILOVER_SCENARIO_NAMES,
  FAILOVER_SCENARIOS,
} from "./scenarios";
import { renderSvgText } from "../../kit/command/svg";

const golden = (file: string): string => join(__dirname, "testdata", file);

const buildTrial = (change: Partial<FailoverTrialRecord>): FailoverTrialRecord => ({
  row: "mysqld-sigkill",
  subject: "porpoise",
  at: "2026-11-21T18:00:00.000Z",
  commit: "abc",
  outageMs: 300,
  worstWriterMs: 320,
  backMs: 2500,
  cycleMs: 4000,
  phasesMs: {
    detection: 100,
    votes: 50,
    drain: 20,
    publication: 30,
    "kube-proxy": 60,
    login: 25,
    commit: 15,
  },
  acknowledged: 90,
  lost: 0,
  divergent: 0,
  falseFailovers: 0,
  ...change,
});
const TRIAL_RECORDS = [
  buildTrial({}),
  buildTrial({ outageMs: 280 }),
  buildTrial({ outageMs: undefined, failed: 'no client, "none"' }),
  buildTrial({ row: "mysqld-sigkill-8-writers", outageMs: 420, backMs: 2600 }),
  buildTrial({ subject: "tuned", outageMs: 6400, phasesMs: undefined, lost: 2 }),
];

describe("failover charts", () => {
  test("the phase chart matches its golden file", async () => {
    const stacks = [
      {
        scenario: "mysqld-sigkill",
        durationsByTrial: [
          { detection: 100, votes: 50 },
          { detection: 200, commit: 10 },
        ],
      },
      { scenario: "partition", durationsByTrial: [{ detection: 900, "kube-proxy": 80 }] },
      { scenario: "unmeasured", durationsByTrial: [] },
    ];
    await expect(renderPhaseChart("phases", stacks)).toMatchFileSnapshot(golden("bars.svg"));
  });

  test("the phase chart omits the scenarios that replace a pod", () => {
    const rows = ["switchover", "pod-deleted", "node-drained", "rolling-restart"] as const;
    const chart = renderFailoverChart(rows.map((row) => buildTrial({ row })));
    expect(rows.filter((row) => chart.includes(row))).toEqual(["switchover"]);
  });

  test("bar segments are the mean phase durations", () => {
    const pieces = computeMeanPhaseDurations([{ detection: 100, commit: 20 }, { detection: 200 }]);
    expect(pieces.filter(([, ms]) => ms > 0)).toEqual([
      ["detection", 150],
      ["commit", 10],
    ]);
  });

  test("SVG text is escaped", () => {
    expect(renderSvgText('a<b & "c"', { x: 1.004 })).toBe('<text x="1">a&lt;b &amp; &quot;c&quot;</text>');
  });

  test("the chart shows only the measured scenarios", () => {
    expect(renderFailoverChart(TRIAL_RECORDS)).toContain("mysqld-sigkill");
    expect(renderFailoverChart(TRIAL_RECORDS)).not.toContain("node-lost");
  });
});

test("result rows are named by scenario and baseline, and rejoin time comes from the 8-writer SIGKILL trials", () => {
  expect(buildFailoverResultRows(TRIAL_RECORDS).map(({ row, n, p50 }) => [row, n, p50])).toEqual([
    ["mysqld-sigkill", 2, 280],
    ["group-replication-tuned/mysqld-sigkill", 1, 6400],
    ["mysqld-sigkill-8-writers", 1, 420],
    ["ex-primary-back", 1, 2600],
  ]);
});

test("a short run does not replace the published results of a full run", () => {
  const many = Array.from({ length: 5 }, () => buildTrial({}));
  expect(findRowsWithTooFewTrials(many, TRIAL_RECORDS)).toEqual(["mysqld-sigkill"]);
  expect(findRowsWithTooFewTrials([...many, buildTrial({ row: "sigstop" })], many)).toEqual(["sigstop"]);
  expect(findRowsWithTooFewTrials(TRIAL_RECORDS, many)).toEqual([
    "mysqld-sigkill-8-writers",
    "ex-primary-back",
  ]);
  expect(findRowsWithTooFewTrials([], many)).toEqual([]);
  expect(findRowsWithTooFewTrials(many, many.slice(1))).toEqual([]); // One failed trial does not prevent publishing.
});

/** Guards against a short run overwriting the results that the documentation cites. */
test("the published results come from one commit and have enough trials for every scenario", () => {
  const published = parseTrialCsv(readFileSync(join(PUBLISHED_RESULTS_DIRECTORY, "failover.csv"), "utf8"));
  for (const name of PUBLISHED_FAILOVER_ROWS) {
    const minTrials = hasBacklog(name) ? 5 : 20;
    expect(listTrialDurations(published, name, "porpoise").length, name).toBeGreaterThanOrEqual(minTrials);
    if (
      FAILOVER_SCENARIO_NAMES.some(
        (row) => row === name && !isFaultSupportedByBaseline(FAILOVER_SCENARIOS[row].fault),
      )
    )
      continue;
    expect(listTrialDurations(published, name, "tuned").length, `tuned ${name}`).toBeGreaterThanOrEqual(5);
  }
  expect(new Set(published.map(({ commit }) => commit)).size).toBe(1);
});

test("safety totals count only Porpoise's trials, including failed ones", () => {
  expect(computeSafetyTotals(TRIAL_RECORDS)).toEqual({ lost: 0, divergent: 0, falseFailovers: 0, faults: 4 });
});

test("the CSV has one line per trial, with no outage time for a failed trial", () => {
  const lines = formatTrialCsv(TRIAL_RECORDS).trim().split("\n");
  expect(lines).toHaveLength(6);
  expect(lines[0]).toMatch(/^row,n,at,commit,outage_ms,.*,detection_ms,votes_ms,.*,failed$/);
  expect(lines[2]).toMatch(/^mysqld-sigkill,2,2026-11-21T18:00:00.000Z,abc,280,320,2500,/);
  expect(lines[3]).toMatch(/^mysqld-sigkill,3,[^,]*,abc,,.*,no client +none $/);
  expect(new Set(lines.map((line) => line.split(",").length)).size).toBe(1);
});

test("trials survive a round trip through CSV, so that a later run can resume", () => {
  const readable = TRIAL_RECORDS.map(({ failed, ...one }) =>
    failed ? { ...one, failed: failed.replaceAll(/[",\n]/g, " ") } : one,
  );
  expect(parseTrialCsv(formatTrialCsv(TRIAL_RECORDS))).toEqual(readable);
});

test("ignores a truncated last line in the trial log", () => {
  expect(parseTrialLog(`${JSON.stringify(buildTrial({}))}\n{"row":"sigs`)).toEqual([buildTrial({})]);
});
