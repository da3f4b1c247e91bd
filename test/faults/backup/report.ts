/** Formats a run's output: a line per incident, and how often each fault was injected into each task. */
import { formatTextTable } from "../../kit/command/terminal";
import type { BackupFaultName, BackupTaskKind } from "./faults";
import type { BackupIncident } from "./incident";
import type { BackupIncidentPlan } from "./plan";

/** A line of out/<name>.jsonl. */
export interface BackupIncidentRecord extends BackupIncident {
  readonly store: string;
}

export const describeBackupIncidentPlan = ({ task, restoreTarget, faults }: BackupIncidentPlan): string => {
  const named = faults
    .map(({ fault, isPersistent }) => `${fault}${isPersistent ? " (persistent)" : ""}`)
    .join(" + ");
  return `${task}${task === "restore" ? ` to ${restoreTarget}` : ""}: ${named}`;
};

const COLUMNS = [4, 7, 62, 10] as const;

export function formatBackupIncident({
  plan,
  store,
  outcome,
  durationMs,
  problems,
  reason,
}: BackupIncidentRecord): string {
  const cells = [
    String(plan.number),
    store,
    describeBackupIncidentPlan(plan),
    outcome,
    `${(durationMs / 1_000).toFixed(0)} s`,
  ];
  const line = cells.map((cell, at) => cell.padEnd(COLUMNS[at] ?? 6)).join(" ");
  const verdict = problems.length === 0 ? "passed" : `FAILED: ${problems.join("; ")}`;
  return `${line} ${verdict}${reason === undefined ? "" : `\n       ${reason}`}`;
}

const TASK_KINDS: readonly BackupTaskKind[] = ["backup", "archive", "restore"];

export function formatBackupFaultTable(incidents: readonly BackupIncidentRecord[]): readonly string[] {
  const faults = incidents.flatMap(({ plan }) =>
    plan.faults.map(({ fault }) => ({ fault, task: plan.task })),
  );
  const names = [...new Set(faults.map(({ fault }) => fault))].sort();
  const count = (name: BackupFaultName | undefined, task: BackupTaskKind | undefined): string =>
    String(
      faults.filter((one) => (name ?? one.fault) === one.fault && (task ?? one.task) === one.task).length,
    );
  const row = (name?: BackupFaultName): string[] => [
    name ?? "all",
    ...TASK_KINDS.map((task) => count(name, task)),
    count(name, undefined),
  ];
  return formatTextTable(["fault", ...TASK_KINDS, "all"], [...names.map(row), row()], [1, 2, 3, 4]);
}

/** Formats the last line of a run, which counts the incidents by outcome. */
export function formatBackupRunTotals(incidents: readonly BackupIncidentRecord[], planned: number): string {
  const bad = incidents.filter(({ problems }) => problems.length > 0).length;
  const countOutcome = (outcome: BackupIncident["outcome"]): number =>
    incidents.filter((one) => one.outcome === outcome).length;
  const outcomes = `${countOutcome("succeeded")} succeeded despite the fault, ${countOutcome("failed")} reported an error, ${countOutcome("killed")} killed, ${countOutcome("went on")} continued archiving`;
  const verdict = bad === 0 && incidents.length === planned ? "all checks passed" : "FAILED";
  return `${incidents.length} of ${planned} incidents: ${outcomes}; ${verdict}`;
}
