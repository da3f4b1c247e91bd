/**
 * The results of long runs, each of which continues after the previous run's last seed. Pure: ledgerFile.ts
 * reads and writes the file.
 */
import type { SimulationFailure, SimulationTotals } from "./tally";

export interface RecordedSimulationRun {
  /** The start time. */
  readonly at: string;
  readonly commit: string;
  /** The first of `schedules` consecutive seeds. */
  readonly from: number;
  readonly schedules: number;
  readonly failures: readonly SimulationFailure[];
  readonly acknowledged: number;
  readonly terms: number;
  readonly checks: number;
  readonly seconds: number;
}

const SUMS = ["schedules", "acknowledged", "terms", "checks", "seconds"] as const;
type Total = Readonly<Record<(typeof SUMS)[number] | "failures", number>>;

export interface SimulationLedger {
  readonly total: Total;
  readonly runs: readonly RecordedSimulationRun[];
}

export const EMPTY_SIMULATION_LEDGER: SimulationLedger = {
  total: { schedules: 0, failures: 0, acknowledged: 0, terms: 0, checks: 0, seconds: 0 },
  runs: [],
};

export const findNextUnusedSeed = ({ runs }: SimulationLedger): number =>
  Math.max(1, ...runs.map(({ from, schedules }) => from + schedules));

/** Returns the updated ledger. A run that completed no schedule is not recorded. */
export function appendSimulationRun(
  ledger: SimulationLedger,
  start: Pick<RecordedSimulationRun, "at" | "commit" | "from">,
  { tally, seconds }: { readonly tally: SimulationTotals; readonly seconds: number },
): SimulationLedger {
  const { schedules, failures, acknowledged, terms, checks } = tally;
  if (schedules === 0) return ledger;
  const sorted = [...failures].sort((a, b) => a.seed - b.seed);
  const run: RecordedSimulationRun = {
    ...start,
    schedules,
    failures: sorted,
    acknowledged,
    terms,
    checks,
    seconds: Math.round(seconds),
  };
  const total = { ...ledger.total, failures: ledger.total.failures + failures.length };
  for (const key of SUMS) total[key] += run[key];
  return { total, runs: [...ledger.runs, run] };
}
