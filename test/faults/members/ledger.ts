/**
 * The published results of fault injection. docs/figures/faults.csv has a line for each incident of every run
 * with LEDGER=1, and docs/figures/faults.json has the totals. An interrupted run keeps its completed
 * incidents. Pure except for `appendToFaultLedger`.
 */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  PUBLISHED_RESULTS_DIRECTORY,
  describeHostMachine,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import type { FaultIncidentResult } from "./incident";
import type { FaultIncidentPlan } from "./plan";
import { describeIncidentFaults, summariseIncidentTimings, type IncidentTimings } from "./report";

export interface FaultLedgerEntry extends IncidentTimings {
  /** The `make test-faults` variables that reproduce the run. `n` is the incident's number in that run. */
  readonly run: string;
  readonly n: number;
  readonly commit: string;
  /** The cluster's shape, such as "3" or "2+witness". */
  readonly cluster: string;
  /** The number of faults: 1 or 2. */
  readonly faults: number;
  /** False if the second fault's trigger did not occur in time. */
  readonly triggerOccurred: boolean;
  readonly falseFailover: boolean;
  /** The number of client operations checked for linearizability. */
  readonly operations: number;
  /** The failed checks. Empty if the incident passed. */
  readonly problems: string;
}

type IncidentOrigin = Pick<FaultLedgerEntry, "run" | "n" | "commit" | "cluster">;

const CSV_HEADER =
  "run,n,commit,cluster,faults,what,met,outage_ms,whole_after_ms,false_failover,operations,wrong" as const;

type IncidentSummary = Pick<
  FaultIncidentResult,
  "plan" | "triggerOccurred" | "outageMs" | "falseFailover" | "problems"
> & {
  readonly recoveryMs: number | undefined;
  readonly history: Pick<FaultIncidentResult["history"], "operations">;
};

export function buildFaultLedgerEntry(
  { plan, triggerOccurred, outageMs, recoveryMs, falseFailover, history, problems }: IncidentSummary,
  origin: IncidentOrigin,
): FaultLedgerEntry {
  return {
    ...origin,
    name: describeIncidentFaults({ plan }),
    faults: plan.second ? 2 : 1,
    triggerOccurred,
    outageMs,
    recoveryMs,
    falseFailover,
    operations: history.operations,
    problems: problems.join("; "),
  };
}

/** Builds the entry for an incident that could not be verified, which counts as failed. */
export function buildUnfinishedLedgerEntry(
  plan: FaultIncidentPlan,
  origin: IncidentOrigin,
  reason: string,
): FaultLedgerEntry {
  const nothing = {
    outageMs: undefined,
    recoveryMs: undefined,
    falseFailover: false,
    history: { operations: 0 },
  };
  return buildFaultLedgerEntry(
    { plan, triggerOccurred: false, ...nothing, problems: [`no verdict: ${reason.slice(0, 200)}`] },
    origin,
  );
}

const stripCsvSyntax = (text: string): string => text.replaceAll(/[",\n]/g, " ");
/** Preserves the commas in values such as `MEMBERS=3,5`. */
const quoteCell = (text: string): string => (text.includes(",") ? `"${text}"` : text);
const parseCells = (line: string): string[] =>
  [...line.matchAll(/(?:^|,)(?:"([^"]*)"|([^,]*))/g)].map(([, inQuotes, bare = ""]) => inQuotes ?? bare);

/** Returns a CSV line, including its newline. */
export function formatFaultLedgerLine(entry: FaultLedgerEntry): string {
  const { run, n, commit, cluster, faults, name, triggerOccurred, outageMs, recoveryMs, falseFailover } =
    entry;
  const what = [quoteCell(run), n, commit, cluster, faults, stripCsvSyntax(name), Number(triggerOccurred)];
  const results = [
    outageMs ?? "",
    recoveryMs === undefined ? "" : Math.round(recoveryMs),
    Number(falseFailover),
    entry.operations,
  ];
  return `${[...what, ...results, stripCsvSyntax(entry.problems)].join(",")}\n`;
}

/** @throws Error if the header or a line is malformed. */
export function parseFaultLedger(text: string): FaultLedgerEntry[] {
  const [head, ...lines] = text.trim().split("\n");
  if (head !== CSV_HEADER) throw new Error(`unexpected header in the fault ledger: ${head}`);
  return lines.map((line) => {
    const [run, n, commit, cluster, faults, name, met, outage, back, falseFailover, operations, problems] =
      parseCells(line);
    if (problems === undefined) throw new Error(`truncated line in the fault ledger: ${line}`);
    return {
      ...({ run, n: Number(n), commit, cluster, faults: Number(faults), name } as FaultLedgerEntry),
      triggerOccurred: met === "1",
      outageMs: outage === "" ? undefined : Number(outage),
      recoveryMs: back === "" ? undefined : Number(back),
      falseFailover: falseFailover === "1",
      operations: Number(operations),
      problems,
    };
  });
}

export interface FaultLedgerTotals {
  readonly machine: string;
  readonly commits: readonly string[];
  readonly incidents: number;
  readonly faults: number;
  readonly operations: number;
  /** The number of failed incidents. */
  readonly bad: number;
  readonly falseFailovers: number;
  readonly rows: readonly BenchmarkResultRow[];
}

export function sumFaultLedger(entries: readonly FaultLedgerEntry[], onMachine: string): FaultLedgerTotals {
  const sum = (value: (entry: FaultLedgerEntry) => number): number =>
    entries.reduce((before, entry) => before + value(entry), 0);
  return {
    machine: onMachine,
    commits: [...new Set(entries.map(({ commit }) => commit))],
    incidents: entries.length,
    faults: sum(({ faults }) => faults),
    operations: sum(({ operations }) => operations),
    bad: sum(({ problems }) => (problems === "" ? 0 : 1)),
    falseFailovers: sum(({ falseFailover }) => (falseFailover ? 1 : 0)),
    rows: summariseIncidentTimings(entries),
  };
}

/** Appends the entries to faults.csv in `directory`, and rewrites faults.json. */
export function appendToFaultLedger(
  entries: readonly FaultLedgerEntry[],
  directory = PUBLISHED_RESULTS_DIRECTORY,
): FaultLedgerTotals {
  const path = join(directory, "faults.csv");
  if (!existsSync(path)) writeFileSync(path, `${CSV_HEADER}\n`);
  appendFileSync(path, entries.map(formatFaultLedgerLine).join(""));
  const total = sumFaultLedger(parseFaultLedger(readFileSync(path, "utf8")), describeHostMachine());
  writeFileSync(join(directory, "faults.json"), `${JSON.stringify(total, null, 2)}\n`);
  return total;
}
