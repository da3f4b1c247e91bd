/** Builds the published results and the chart from the trial records. */
import { summariseMeasurements, type BenchmarkResultRow } from "../../kit/command/result";
import { renderPhaseChart } from "./phaseChart";
import type { FailoverTrialRecord } from "./trialLog";
import {
  REJOIN_TIME_ROW,
  formatFailoverRowName,
  hasBacklog,
  POD_TERMINATING_FAULTS,
  FAILOVER_SCENARIOS,
  TRIAL_CLUSTER_NAMES,
  FAILOVER_SCENARIO_NAMES,
  type TrialClusterName,
  type FailoverScenarioName,
} from "./scenarios";

const selectSuccessfulTrials = (
  trials: readonly FailoverTrialRecord[],
  name: FailoverScenarioName,
  subject: TrialClusterName,
): FailoverTrialRecord[] =>
  trials.filter((one) => one.row === name && one.subject === subject && one.outageMs !== undefined);

/** Returns the milliseconds measured for a result row on one cluster, in trial order. */
export function listTrialDurations(
  trials: readonly FailoverTrialRecord[],
  name: string,
  subject: TrialClusterName,
): number[] {
  if (name === REJOIN_TIME_ROW.row)
    return selectSuccessfulTrials(trials, REJOIN_TIME_ROW.of, subject).flatMap(({ backMs }) => backMs ?? []);
  return selectSuccessfulTrials(trials, name as FailoverScenarioName, subject).flatMap(
    ({ outageMs }) => outageMs ?? [],
  );
}

export const PUBLISHED_FAILOVER_ROWS: readonly string[] = [...FAILOVER_SCENARIO_NAMES, REJOIN_TIME_ROW.row];

/** Returns the rows of docs/figures/failover.json. */
export function buildFailoverResultRows(trials: readonly FailoverTrialRecord[]): BenchmarkResultRow[] {
  return PUBLISHED_FAILOVER_ROWS.flatMap((name) =>
    TRIAL_CLUSTER_NAMES.flatMap((subject) =>
      summariseMeasurements(
        formatFailoverRowName(name, subject),
        "ms",
        listTrialDurations(trials, name, subject),
      ),
    ),
  );
}

/**
 * Returns the Porpoise rows for which the published run has more than twice as many trials. A short run must
 * not replace a full one.
 */
export function findRowsWithTooFewTrials(
  published: readonly FailoverTrialRecord[],
  trials: readonly FailoverTrialRecord[],
): string[] {
  const count = (of: readonly FailoverTrialRecord[], name: string): number =>
    listTrialDurations(of, name, "porpoise").length;
  return PUBLISHED_FAILOVER_ROWS.filter((name) => 2 * count(trials, name) < count(published, name));
}

const sum = (trials: readonly FailoverTrialRecord[], value: (raw: FailoverTrialRecord) => number): number =>
  trials.reduce((total, raw) => total + value(raw), 0);

export interface FailoverSafetyTotals {
  readonly lost: number;
  readonly divergent: number;
  readonly falseFailovers: number;
  readonly faults: number;
}

/** Counts Porpoise's faults and safety violations. The baselines' violations appear only in the CSV. */
export function computeSafetyTotals(trials: readonly FailoverTrialRecord[]): FailoverSafetyTotals {
  const porpoiseTrials = trials.filter(({ subject }) => subject === "porpoise");
  return {
    lost: sum(porpoiseTrials, ({ lost }) => lost),
    divergent: sum(porpoiseTrials, ({ divergent }) => divergent),
    falseFailovers: sum(porpoiseTrials, ({ falseFailovers }) => falseFailovers),
    faults: porpoiseTrials.length,
  };
}

/**
 * A backlog would dwarf the other bars. When a pod is replaced, the longest pause often lies outside the
 * switchover, and cannot be split into its phases.
 */
const CHARTED_SCENARIOS = FAILOVER_SCENARIO_NAMES.filter(
  (name) => !hasBacklog(name) && !POD_TERMINATING_FAULTS.includes(FAILOVER_SCENARIOS[name].fault),
);

/** Returns the SVG chart of Porpoise's failover phases. */
export function renderFailoverChart(trials: readonly FailoverTrialRecord[]): string {
  const stacks = CHARTED_SCENARIOS.map((name) => ({
    scenario: name,
    durationsByTrial: selectSuccessfulTrials(trials, name, "porpoise").flatMap(
      ({ phasesMs }) => phasesMs ?? [],
    ),
  }));
  return renderPhaseChart("Porpoise: where the time goes (means, ms; last OK to first OK)", stacks);
}
