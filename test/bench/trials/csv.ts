/**
 * Reads and writes docs/figures/failover.csv, which has one line per trial. A later run can resume from it.
 */
import { OUTAGE_PHASES, type OutagePhaseDurations } from "./phases";
import type { FailoverTrialRecord } from "./trialLog";
import { formatFailoverRowName, TRIAL_CLUSTER_NAMES, FAILOVER_SCENARIO_NAMES } from "./scenarios";

/** Maps column headers to the numeric fields of a trial. */
const NUMERIC_COLUMNS = {
  outage_ms: "outageMs",
  worst_writer_ms: "worstWriterMs",
  back_ms: "backMs",
  cycle_ms: "cycleMs",
  acknowledged: "acknowledged",
  lost: "lost",
  divergent: "divergent",
  false_failovers: "falseFailovers",
} as const satisfies Readonly<Record<string, keyof FailoverTrialRecord>>;

const HEADER = [
  "row",
  "n",
  "at",
  "commit",
  ...Object.keys(NUMERIC_COLUMNS),
  ...OUTAGE_PHASES.map((phase) => `${phase}_ms`),
  "failed",
];

/** Each line has the scenario, the trial's number and its measurements. Failed trials have no outage time. */
export function formatTrialCsv(trials: readonly FailoverTrialRecord[]): string {
  const counts = new Map<string, number>();
  const lines = trials.map((trial) => {
    const name = formatFailoverRowName(trial.row, trial.subject);
    const n = (counts.get(name) ?? 0) + 1;
    counts.set(name, n);
    const numbers = Object.values(NUMERIC_COLUMNS).map((key) => trial[key]);
    const phases = OUTAGE_PHASES.map((phase) => trial.phasesMs?.[phase]);
    const failed = (trial.failed ?? "").replaceAll(/[",\n]/g, " ");
    return [name, n, trial.at, trial.commit, ...numbers, ...phases, failed]
      .map((cell) => cell ?? "")
      .join(",");
  });
  return [HEADER.join(","), ...lines, ""].join("\n");
}

/** Throws if a line names an unknown scenario. */
export function parseTrialCsv(text: string): FailoverTrialRecord[] {
  const [head = "", ...lines] = text.trim().split("\n");
  const heads = head.split(",");
  return lines.map((line) => {
    const cells = line.split(",");
    return parseTrialLine((name) => cells[heads.indexOf(name)] ?? "");
  });
}

function parseTrialLine(cell: (name: string) => string): FailoverTrialRecord {
  const pair = PAIRS.find(({ row, subject }) => formatFailoverRowName(row, subject) === cell("row"));
  if (!pair) throw new Error(`unknown scenario ${cell("row")} in the CSV file`);
  const numbers = Object.entries(NUMERIC_COLUMNS).flatMap(([name, key]) =>
    cell(name) === "" ? [] : [[key, Number(cell(name))] as const],
  );
  const phases = OUTAGE_PHASES.flatMap((phase) =>
    cell(`${phase}_ms`) === "" ? [] : [[phase, Number(cell(`${phase}_ms`))] as const],
  );
  return {
    ...pair,
    at: cell("at"),
    commit: cell("commit"),
    ...(Object.fromEntries(numbers) as Pick<
      FailoverTrialRecord,
      (typeof NUMERIC_COLUMNS)[keyof typeof NUMERIC_COLUMNS]
    >),
    ...(phases.length > 0 && { phasesMs: Object.fromEntries(phases) as OutagePhaseDurations }),
    ...(cell("failed") !== "" && { failed: cell("failed") }),
  };
}

const PAIRS = FAILOVER_SCENARIO_NAMES.flatMap((row) =>
  TRIAL_CLUSTER_NAMES.map((subject) => ({ row, subject })),
);
