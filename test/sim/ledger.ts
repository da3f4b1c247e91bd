/**
 * The results of long runs, each of which continues after the previous run's last seed. Pure: ledgerFile.ts
 * reads and writes the file.
 */
import type { Failure, Tally } from "./tally";

export interface LedgerRun {
  /** The start time. */
  readonly at: string;
  readonly commit: string;
  /** The first of `schedules` consecutive seeds. */
  readonly from: number;
  readonly schedules: number;
  readonly failures: readonly Failure[];
  readonly acknowledged: number;
  readonly terms: number;
  readonly checks: number;
  readonly seconds: number;
}

const SUMS = ["schedules", "acknowledged", "terms", "checks", "seconds"] as const;
type Total = Readonly<Record<(typeof SUMS)[number] | "failures", number>>;

export interface Ledger {
  readonly total: Total;
  readonly runs: readonly LedgerRun[];
}

export const emptyLedger: Ledger = {
  total: { schedules: 0, failures: 0, acknowledged: 0, terms: 0, checks: 0, seconds: 0 },
  runs: [],
};

export const nextSeed = ({ runs }: Ledger): number =>
  Math.max(1, ...runs.map(({ from, schedules }) => from + schedules));

/** Returns the updated ledger. A run that completed no schedule is not recorded. */
export function record(
  ledger: Ledger,
  begun: Pick<LedgerRun, "at" | "commit" | "from">,
  { tally, seconds }: { readonly tally: Tally; readonly seconds: number },
): Ledger {
  const { schedules, failures, acknowledged, terms, checks } = tally;
  if (schedules === 0) return ledger;
  const sorted = [...failures].sort((a, b) => a.seed - b.seed);
  const run: LedgerRun = {
    ...begun,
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
