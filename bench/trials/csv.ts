/**
 * Reads and writes docs/figures/failover.csv, which has one line per trial. A later run can resume from it.
 */
import { PHASES, type Split } from "./phases";
import type { Raw } from "./raw";
import { rowName, SUBJECTS, TRIAL_NAMES } from "./rows";

/** Maps column headers to the numeric fields of a trial. */
const NUMBERS = {
  outage_ms: "outageMs",
  worst_writer_ms: "worstWriterMs",
  back_ms: "backMs",
  cycle_ms: "cycleMs",
  acknowledged: "acknowledged",
  lost: "lost",
  divergent: "divergent",
  false_failovers: "falseFailovers",
} as const satisfies Readonly<Record<string, keyof Raw>>;

const HEAD = [
  "row",
  "n",
  "at",
  "commit",
  ...Object.keys(NUMBERS),
  ...PHASES.map((phase) => `${phase}_ms`),
  "failed",
];

/** Each line has the scenario, the trial's number and its measurements. Failed trials have no outage time. */
export function csv(raws: readonly Raw[]): string {
  const counts = new Map<string, number>();
  const lines = raws.map((raw) => {
    const name = rowName(raw.row, raw.subject);
    const n = (counts.get(name) ?? 0) + 1;
    counts.set(name, n);
    const numbers = Object.values(NUMBERS).map((key) => raw[key]);
    const phases = PHASES.map((phase) => raw.phasesMs?.[phase]);
    const failed = (raw.failed ?? "").replaceAll(/[",\n]/g, " ");
    return [name, n, raw.at, raw.commit, ...numbers, ...phases, failed].map((cell) => cell ?? "").join(",");
  });
  return [HEAD.join(","), ...lines, ""].join("\n");
}

/** Throws if a line names an unknown scenario. */
export function parseCsv(text: string): Raw[] {
  const [head = "", ...lines] = text.trim().split("\n");
  const heads = head.split(",");
  return lines.map((line) => {
    const cells = line.split(",");
    return rawOf((name) => cells[heads.indexOf(name)] ?? "");
  });
}

function rawOf(cell: (name: string) => string): Raw {
  const pair = PAIRS.find(({ row, subject }) => rowName(row, subject) === cell("row"));
  if (!pair) throw new Error(`unknown scenario ${cell("row")} in the CSV file`);
  const numbers = Object.entries(NUMBERS).flatMap(([name, key]) =>
    cell(name) === "" ? [] : [[key, Number(cell(name))] as const],
  );
  const phases = PHASES.flatMap((phase) =>
    cell(`${phase}_ms`) === "" ? [] : [[phase, Number(cell(`${phase}_ms`))] as const],
  );
  return {
    ...pair,
    at: cell("at"),
    commit: cell("commit"),
    ...(Object.fromEntries(numbers) as Pick<Raw, (typeof NUMBERS)[keyof typeof NUMBERS]>),
    ...(phases.length > 0 && { phasesMs: Object.fromEntries(phases) as Split }),
    ...(cell("failed") !== "" && { failed: cell("failed") }),
  };
}

const PAIRS = TRIAL_NAMES.flatMap((row) => SUBJECTS.map((subject) => ({ row, subject })));
