/** Builds the published results and charts from the trial records. */
import { row, type Row } from "../../testkit/command/result";
import { stackedBars } from "./bars";
import { histogram } from "./histogram";
import type { Raw } from "./raw";
import { COMEBACK, rowName, SUBJECTS, TRIAL_NAMES, type SubjectName, type TrialName } from "./rows";

const TITLES: Readonly<Record<SubjectName, { readonly title: string; readonly colour: string }>> = {
  porpoise: { title: "Porpoise", colour: "#2f6fb3" },
  tuned: { title: "Group Replication, tuned", colour: "#d9823b" },
  default: { title: "Group Replication, defaults", colour: "#a0a0a0" },
};

const of = (raws: readonly Raw[], name: TrialName, subject: SubjectName): Raw[] =>
  raws.filter((one) => one.row === name && one.subject === subject && one.outageMs !== undefined);

/** Returns the milliseconds measured for a result row on one cluster, in trial order. */
export function valuesOf(raws: readonly Raw[], name: string, subject: SubjectName): number[] {
  if (name === COMEBACK.row) return of(raws, COMEBACK.of, subject).flatMap(({ backMs }) => backMs ?? []);
  return of(raws, name as TrialName, subject).flatMap(({ outageMs }) => outageMs ?? []);
}

export const PUBLISHED: readonly string[] = [...TRIAL_NAMES, COMEBACK.row];

/** Returns the rows of docs/figures/failover.json. */
export function rowsOf(raws: readonly Raw[]): Row[] {
  return PUBLISHED.flatMap((name) =>
    SUBJECTS.flatMap((subject) => row(rowName(name, subject), "ms", valuesOf(raws, name, subject))),
  );
}

/**
 * Returns the Porpoise rows for which the published run has more than twice as many trials. A short run must
 * not replace a full one.
 */
export function rowsLost(published: readonly Raw[], raws: readonly Raw[]): string[] {
  const count = (of: readonly Raw[], name: string): number => valuesOf(of, name, "porpoise").length;
  return PUBLISHED.filter((name) => 2 * count(raws, name) < count(published, name));
}

const sum = (raws: readonly Raw[], value: (raw: Raw) => number): number =>
  raws.reduce((total, raw) => total + value(raw), 0);

export interface Totals {
  readonly lost: number;
  readonly divergent: number;
  readonly falseFailovers: number;
  readonly faults: number;
}

/** Counts Porpoise's faults and safety violations. The baselines' violations appear only in the CSV. */
export function totalsOf(raws: readonly Raw[]): Totals {
  const ours = raws.filter(({ subject }) => subject === "porpoise");
  return {
    lost: sum(ours, ({ lost }) => lost),
    divergent: sum(ours, ({ divergent }) => divergent),
    falseFailovers: sum(ours, ({ falseFailovers }) => falseFailovers),
    faults: ours.length,
  };
}

/** Returns SVG charts by file name: a histogram for each measured row, and Porpoise's phase chart. */
export function pictures(raws: readonly Raw[]): Map<string, string> {
  const made = PUBLISHED.map((name): [string, string] => {
    const panels = SUBJECTS.map((subject) => ({ ...TITLES[subject], values: valuesOf(raws, name, subject) }));
    const empty = panels.every(({ values }) => values.length === 0);
    return [`failover-${name}.svg`, empty ? "" : histogram(heading(name), panels)];
  });
  const stacks = TRIAL_NAMES.map((name) => ({
    row: name,
    splits: of(raws, name, "porpoise").flatMap(({ phasesMs }) => phasesMs ?? []),
  }));
  const phases = stackedBars("Porpoise: where the time goes (means, ms; last OK to first OK)", stacks);
  const some = stacks.some(({ splits }) => splits.length > 0);
  return new Map(
    [...made, ["failover-phases.svg", some ? phases : ""] as const].filter(([, svg]) => svg !== ""),
  );
}

const heading = (name: string): string =>
  name === COMEBACK.row ? `${name}: from SIGKILL until in quorum again` : `${name}: last OK to first OK`;
