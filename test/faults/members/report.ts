/** Formats and writes the results of a fault run. */
import {
  summariseMeasurements,
  writeBenchmarkResult,
  type BenchmarkResultRow,
} from "../../kit/command/result";
import { formatTextTable } from "../../kit/command/terminal";
import type { FaultIncidentResult } from "./incident";
import type { PlannedFault } from "./plan";

const COLUMNS = [5, 10, 58, 16, 10, 10, 17] as const;

/** The columns are number, cluster, faults, targets, outage, term, recovery time and result. */
export function formatIncidentLine(incident: FaultIncidentResult, number: number, shape: string): string {
  const { victims, outageMs, term, recoveryMs, problems, triggerOccurred, falseFailover, lostRows } =
    incident;
  const cells = [
    String(number),
    shape,
    `${describeIncidentFaults(incident)}${triggerOccurred ? "" : " (trigger missed)"}`,
    victims.join(" "),
    outageMs === undefined ? "-" : `${outageMs} ms`,
    `term ${term}${falseFailover ? "!" : ""}`,
    `recovery ${(recoveryMs / 1000).toFixed(1)} s`,
  ];
  const line = cells.map((cell, at) => cell.padEnd(COLUMNS[at] ?? 0)).join(" ");
  const good = lostRows === 0 ? "passed" : `passed, lost rows reported in events: ${lostRows}`;
  return `${line} ${problems.length === 0 ? good : `FAILED: ${problems.join("; ")}`}`;
}

const faultText = ({ fault, targetRole }: PlannedFault): string => `${fault}@${targetRole}`;

export function describeIncidentFaults({
  plan: { first, second, load },
}: Pick<FaultIncidentResult, "plan">): string {
  const then = second ? ` + ${faultText(second)} at ${second.trigger.replace("at ", "")}` : "";
  return `${faultText(first)}${then}${load === "none" ? "" : ` under ${load}`}`;
}

export interface IncidentTimings {
  /** The result of `describeIncidentFaults`. */
  readonly name: string;
  readonly outageMs: number | undefined;
  readonly recoveryMs: number | undefined;
}

/** Each single fault has its own row, regardless of load. All double faults share one row. */
const rowName = ({ name }: IncidentTimings): string =>
  name.includes(" + ") ? "two faults" : name.replace(/ under .*/, "");

/** Summarises outages and recovery times by fault. */
export function summariseIncidentTimings(outcomes: readonly IncidentTimings[]): BenchmarkResultRow[] {
  const names = [...new Set(outcomes.map(rowName)), "all"].sort();
  return names.flatMap((name) => {
    const own = outcomes.filter((one) => name === "all" || rowName(one) === name);
    const outages = own.flatMap(({ outageMs }) => outageMs ?? []);
    const recoveryTimes = own.flatMap(({ recoveryMs }) => recoveryMs ?? []);
    return [
      ...summariseMeasurements(`${name}: outage`, "ms", outages),
      ...summariseMeasurements(`${name}: whole after`, "ms", recoveryTimes),
    ];
  });
}

/** Formats the outage rows from `summariseIncidentTimings`. */
export const formatOutageTable = (rows: readonly BenchmarkResultRow[]): string =>
  formatTextTable(
    ["fault", "n", "p50 ms", "max ms"],
    rows
      .filter((each) => each.row.endsWith(": outage"))
      .map((each) => [each.row.replace(": outage", ""), String(each.n), String(each.p50), String(each.max)]),
    [1, 2, 3],
  ).join("\n");

/** Returns a line of out/<name>.jsonl, with enough detail to describe and reproduce the incident. */
export function serialiseIncident(incident: FaultIncidentResult, number: number, shape: string): string {
  const { acknowledged: _, history, ...results } = incident;
  const { operations, unknown, result } = history;
  return `${JSON.stringify({ number, shape, ...results, history: { operations, unknown, result } })}\n`;
}

/** Prints the summary and writes out/<name>.json. */
export function reportFaultRun(run: {
  name: string;
  seed: number;
  incidents: readonly FaultIncidentResult[];
  total: number;
}): void {
  const { name: runName, seed, incidents, total } = run;
  const rows = summariseIncidentTimings(
    incidents.map((incident) => ({ ...incident, name: describeIncidentFaults(incident) })),
  );
  console.log(`\n${formatOutageTable(rows)}`);
  const faults = incidents.reduce((sum, { plan }) => sum + (plan.second ? 2 : 1), 0);
  const bad =
    incidents.filter(({ problems }) => problems.length > 0).length + (incidents.length < total ? 1 : 0);
  const problems = incidents.flatMap((incident) => incident.problems);
  const path = writeBenchmarkResult({
    name: runName,
    seed,
    rows,
    lost: problems.filter((text) => /acknowledged/.test(text)).length,
    divergent: problems.filter((text) => /checksum|errant GTIDs|is missing GTIDs/.test(text)).length,
    falseFailovers: incidents.filter(({ falseFailover }) => falseFailover).length,
    faults,
  });
  const operations = incidents.reduce((sum, { history }) => sum + history.operations, 0);
  console.log(
    `${incidents.length} of ${total} incidents, ${faults} faults, ${operations} operations checked; ${bad === 0 ? "all checks passed" : "FAILED"}; ${path}`,
  );
}
