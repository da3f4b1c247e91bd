/** Saves each trial in out/incidents, in one file per build and row, so that rows can be run separately. */
import { loadavg } from "node:os";
import { join, relative } from "node:path";
import { CHECKOUT_ROOT } from "../../../scripts/lib/directories";
import { TEST_OUTPUT_DIRECTORY } from "../../kit/command/result";
import { formatMsAsSeconds, printProgressLine } from "../../kit/command/terminal";
import { getFirstErrorLine } from "../../kit/errors";
import { TrialLog } from "../trials/trialLog";
import type { Build } from "./builds";
import { ALL_ROWS, BUILD_NAMES, type BuildName, type PlannedTrial, type Row } from "./plan";
import type { IncidentRecord, TrialMeasurements } from "./record";

const openLog = (build: BuildName, row: Row, resume = true): TrialLog<IncidentRecord> =>
  new TrialLog(join(TEST_OUTPUT_DIRECTORY, "incidents", `${build}-row${row}.jsonl`), { resume });

/** Renames the saved trials of these rows, so that the rows start again. */
export function setResultsAside(build: BuildName, rows: readonly Row[]): void {
  for (const row of rows) openLog(build, row, false);
}

/** Returns the saved trials of both builds, including any failed attempts. */
export const readResults = (): IncidentRecord[] =>
  BUILD_NAMES.flatMap((build) => ALL_ROWS.flatMap((row) => openLog(build, row).all()));

export const listCompletedTrials = (build: BuildName): IncidentRecord[] =>
  readResults().filter((record) => record.build === build && record.failed === undefined);

export interface TrialAttempt {
  readonly measure: () => Promise<TrialMeasurements>;
  /** Saves the members' logs under a name that is relative to out/, and returns their folder. */
  readonly keepLogs: (name: string, cause: unknown) => Promise<string>;
}

/**
 * Runs a trial and saves its result, even if it throws. The members' logs are kept if it throws, loses a row,
 * needs a clone or ends a mysqld without reason.
 */
export async function recordTrial(
  build: Build,
  trial: PlannedTrial,
  attempt: TrialAttempt,
): Promise<IncidentRecord> {
  const startedAt = Date.now();
  const outcome: TrialMeasurements & { failed?: string } = await attempt
    .measure()
    .catch((cause: unknown) => ({ failed: getFirstErrorLine(cause) }));
  const trialMs = Date.now() - startedAt;
  const { failed, lost = 0, divergent = 0, clones = 0, mysqldKills = 0 } = outcome;
  const needlessKills = trial.row === 6 || trial.row === 8 ? mysqldKills : 0;
  const name = `${build.name}-${trial.incident}-${trial.index}`;
  const logs =
    process.env["LOGS"] === "1" || failed !== undefined || lost + divergent + clones + needlessKills > 0
      ? relative(CHECKOUT_ROOT, await attempt.keepLogs(join("incidents/logs", name), JSON.stringify(outcome)))
      : undefined;
  const record: IncidentRecord = {
    build: build.name,
    commit: build.commit,
    ...trial,
    at: new Date(startedAt).toISOString(),
    trialMs,
    load: Math.round((loadavg()[0] ?? 0) * 10) / 10,
    ...outcome,
    logs,
  };
  openLog(build.name, trial.row).add(record);
  const details = Object.entries({ ...outcome, load: record.load, logs })
    .filter(([, value]) => value !== undefined && value !== 0)
    .map(([key, value]) => `${key}=${value}`);
  printProgressLine(`row ${trial.row} ${name} (${formatMsAsSeconds(trialMs)}): ${details.join(" ")}`);
  return record;
}
