/**
 * The published results of fault injection. docs/figures/faults.csv has a line for each incident of every run
 * with LEDGER=1, and docs/figures/faults.json has the totals. An interrupted run keeps its completed
 * incidents. Pure except for `appendToFaultLedger`.
 */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { FIGURES, machine, type Row } from "../../testkit/command/result";
import type { Incident } from "./incident";
import type { IncidentPlan } from "./plan";
import { nameOf, rowsOf, type Outcome } from "./report";

export interface Entry extends Outcome {
  /** The `make faults` variables that reproduce the run. `n` is the incident's number in that run. */
  readonly run: string;
  readonly n: number;
  readonly commit: string;
  /** The cluster's shape, such as "3" or "2+witness". */
  readonly cluster: string;
  /** The number of faults: 1 or 2. */
  readonly faults: number;
  /** False if the second fault's trigger did not occur in time. */
  readonly met: boolean;
  readonly falseFailover: boolean;
  /** The number of client operations checked for linearizability. */
  readonly operations: number;
  /** The failed checks. Empty if the incident passed. */
  readonly wrong: string;
}

type Of = Pick<Entry, "run" | "n" | "commit" | "cluster">;

const HEAD =
  "run,n,commit,cluster,faults,what,met,outage_ms,whole_after_ms,false_failover,operations,wrong" as const;

type Told = Pick<Incident, "plan" | "met" | "outageMs" | "falseFailover" | "wrong"> & {
  readonly backMs: number | undefined;
  readonly history: Pick<Incident["history"], "operations">;
};

export function entryOf({ plan, met, outageMs, backMs, falseFailover, history, wrong }: Told, of: Of): Entry {
  return {
    ...of,
    name: nameOf({ plan }),
    faults: plan.second ? 2 : 1,
    met,
    outageMs,
    backMs,
    falseFailover,
    operations: history.operations,
    wrong: wrong.join("; "),
  };
}

/** Builds the entry for an incident that could not be verified, which counts as failed. */
export function unfinishedOf(plan: IncidentPlan, of: Of, reason: string): Entry {
  const nothing = {
    outageMs: undefined,
    backMs: undefined,
    falseFailover: false,
    history: { operations: 0 },
  };
  return entryOf({ plan, met: false, ...nothing, wrong: [`no verdict: ${reason.slice(0, 200)}`] }, of);
}

const plain = (text: string): string => text.replaceAll(/[",\n]/g, " ");
/** Preserves the commas in values such as `MEMBERS=3,5`. */
const quoted = (text: string): string => (text.includes(",") ? `"${text}"` : text);
const cellsOf = (line: string): string[] =>
  [...line.matchAll(/(?:^|,)(?:"([^"]*)"|([^,]*))/g)].map(([, inQuotes, bare = ""]) => inQuotes ?? bare);

/** Returns a CSV line, including its newline. */
export function lineOf(entry: Entry): string {
  const { run, n, commit, cluster, faults, name, met, outageMs, backMs, falseFailover } = entry;
  const what = [quoted(run), n, commit, cluster, faults, plain(name), Number(met)];
  const came = [
    outageMs ?? "",
    backMs === undefined ? "" : Math.round(backMs),
    Number(falseFailover),
    entry.operations,
  ];
  return `${[...what, ...came, plain(entry.wrong)].join(",")}\n`;
}

/** @throws Error if the header or a line is malformed. */
export function parseLedger(text: string): Entry[] {
  const [head, ...lines] = text.trim().split("\n");
  if (head !== HEAD) throw new Error(`unexpected header in the fault ledger: ${head}`);
  return lines.map((line) => {
    const [run, n, commit, cluster, faults, name, met, outage, back, falseFailover, operations, wrong] =
      cellsOf(line);
    if (wrong === undefined) throw new Error(`truncated line in the fault ledger: ${line}`);
    return {
      ...({ run, n: Number(n), commit, cluster, faults: Number(faults), name } as Entry),
      met: met === "1",
      outageMs: outage === "" ? undefined : Number(outage),
      backMs: back === "" ? undefined : Number(back),
      falseFailover: falseFailover === "1",
      operations: Number(operations),
      wrong,
    };
  });
}

export interface Total {
  readonly machine: string;
  readonly commits: readonly string[];
  readonly incidents: number;
  readonly faults: number;
  readonly operations: number;
  /** The number of failed incidents. */
  readonly bad: number;
  readonly falseFailovers: number;
  readonly rows: readonly Row[];
}

export function totalOf(entries: readonly Entry[], onMachine: string): Total {
  const sum = (value: (entry: Entry) => number): number =>
    entries.reduce((before, entry) => before + value(entry), 0);
  return {
    machine: onMachine,
    commits: [...new Set(entries.map(({ commit }) => commit))],
    incidents: entries.length,
    faults: sum(({ faults }) => faults),
    operations: sum(({ operations }) => operations),
    bad: sum(({ wrong }) => (wrong === "" ? 0 : 1)),
    falseFailovers: sum(({ falseFailover }) => (falseFailover ? 1 : 0)),
    rows: rowsOf(entries),
  };
}

/** Appends the entries to faults.csv in `directory`, and rewrites faults.json. */
export function publish(entries: readonly Entry[], directory = FIGURES): Total {
  const path = join(directory, "faults.csv");
  if (!existsSync(path)) writeFileSync(path, `${HEAD}\n`);
  appendFileSync(path, entries.map(lineOf).join(""));
  const total = totalOf(parseLedger(readFileSync(path, "utf8")), machine());
  writeFileSync(join(directory, "faults.json"), `${JSON.stringify(total, null, 2)}\n`);
  return total;
}
