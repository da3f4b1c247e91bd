/** Decides how a run of the release tests may begin, and builds its published result. Pure. */
import type { RecordedStepResult } from "./resume";

export interface ReleaseRunRequest {
  /** As `describeCurrentCommit` returns it. */
  readonly commit: string;
  /** The commit of the run that is resumed. */
  readonly previousCommit: string | undefined;
  /** The value of REPEAT. */
  readonly repeat: string;
}

export function findReleaseRunProblem({
  commit,
  previousCommit,
  repeat,
}: ReleaseRunRequest): string | undefined {
  if (!/^[0-9a-f]+$/.test(commit)) return "the result must name one commit, so commit your changes first";
  if (previousCommit === undefined) return repeat ? "REPEAT needs RESUME=1 and an earlier run" : undefined;
  return previousCommit === commit || repeat
    ? undefined
    : `the run began on ${previousCommit}. Name the steps that the changes since then can affect, as in REPEAT=test-faults,e2e or REPEAT=none, or omit RESUME to start again`;
}

/** Only the simulation and the fault campaigns count what they have checked. The rest of the line names a local file. */
const extractTotals = (line = ""): string | undefined =>
  /\d+ of \d+ (schedules|incidents)[^;]*/.exec(line)?.[0];

/** `steps` lists what ran on the commit, and `stepsBeforeLateFixes` what was not repeated after a late fix. */
export function buildReleaseResult(commit: string, machine: string, results: readonly RecordedStepResult[]) {
  const list = (isRepeated: boolean) =>
    results
      .filter((result) => (result.commit === commit) === isRepeated)
      .map(({ name, passed, skipped = [], minutes, lastLine }) => ({
        name,
        passed,
        skipped,
        minutes: Math.round(minutes),
        totals: extractTotals(lastLine),
      }));
  return { commit, machine, steps: list(true), stepsBeforeLateFixes: list(false) };
}
