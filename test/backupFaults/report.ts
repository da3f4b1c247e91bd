/** Formats a run's output: a line per incident, and how often each fault was injected into each task. */
import { table } from "../../testkit/command/terminal";
import type { FaultName, Work } from "./faults";
import type { Incident } from "./incident";
import type { IncidentPlan } from "./plan";

/** A line of out/<name>.jsonl. */
export interface Told extends Incident {
  readonly store: string;
}

export const wordsOf = ({ work, goal, faults }: IncidentPlan): string => {
  const named = faults.map(({ fault, stays }) => `${fault}${stays ? " (persistent)" : ""}`).join(" + ");
  return `${work}${work === "restore" ? ` to ${goal}` : ""}: ${named}`;
};

const COLUMNS = [4, 7, 62, 10] as const;

export function lineOf({ plan, store, outcome, ms, wrong, reason }: Told): string {
  const cells = [String(plan.number), store, wordsOf(plan), outcome, `${(ms / 1_000).toFixed(0)} s`];
  const line = cells.map((cell, at) => cell.padEnd(COLUMNS[at] ?? 6)).join(" ");
  const verdict = wrong.length === 0 ? "passed" : `FAILED: ${wrong.join("; ")}`;
  return `${line} ${verdict}${reason === undefined ? "" : `\n       ${reason}`}`;
}

const WORKS: readonly Work[] = ["backup", "archive", "restore"];

export function summary(told: readonly Told[]): readonly string[] {
  const faults = told.flatMap(({ plan }) => plan.faults.map(({ fault }) => ({ fault, work: plan.work })));
  const names = [...new Set(faults.map(({ fault }) => fault))].sort();
  const count = (name: FaultName | undefined, work: Work | undefined): string =>
    String(
      faults.filter((one) => (name ?? one.fault) === one.fault && (work ?? one.work) === one.work).length,
    );
  const row = (name?: FaultName): string[] => [
    name ?? "all",
    ...WORKS.map((work) => count(name, work)),
    count(name, undefined),
  ];
  return table(["fault", ...WORKS, "all"], [...names.map(row), row()], [1, 2, 3, 4]);
}

/** Formats the last line of a run, which counts the incidents by outcome. */
export function lastLine(told: readonly Told[], wanted: number): string {
  const bad = told.filter(({ wrong }) => wrong.length > 0).length;
  const of = (outcome: Incident["outcome"]): number => told.filter((one) => one.outcome === outcome).length;
  const works = `${of("succeeded")} succeeded despite the fault, ${of("failed")} reported an error, ${of("killed")} killed, ${of("went on")} continued archiving`;
  const verdict = bad === 0 && told.length === wanted ? "all checks passed" : "FAILED";
  return `${told.length} of ${wanted} incidents: ${works}; ${verdict}`;
}
