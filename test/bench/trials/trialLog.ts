/** Appends a line of JSON after each trial, so that an interrupted run can be resumed. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { dirname } from "node:path";
import { formatTrialKey, type ScheduledTrial } from "./scenarios";
import type { OutagePhaseDurations } from "./phases";

export interface FailoverTrialRecord extends ScheduledTrial {
  /** The time of the fault, in RFC 3339 format. */
  readonly at: string;
  readonly commit: string;
  /** The gap between acknowledged commits across all clients. Undefined if the trial failed. */
  readonly outageMs?: number;
  /** The longest gap for any single client. */
  readonly worstWriterMs?: number;
  /** Time from the fault until the former primary rejoined the quorum, if it did so under load. */
  readonly backMs?: number;
  /** The duration of the whole trial. */
  readonly cycleMs: number;
  readonly phasesMs?: OutagePhaseDurations;
  readonly acknowledged: number;
  /** The number of acknowledged rows that are missing from a member. */
  readonly lost: number;
  readonly divergent: number;
  /** Elections that the fault does not explain. */
  readonly falseFailovers: number;
  /** The reason why the trial has no outage time. */
  readonly failed?: string;
}

/** Without `resume`, an existing log is renamed and kept. */
export class TrialLog<Trial> {
  protected readonly trials: Trial[];

  constructor(
    private readonly path: string,
    { resume }: { readonly resume: boolean },
  ) {
    mkdirSync(dirname(path), { recursive: true });
    if (!resume && existsSync(path))
      renameSync(path, `${path}.${new Date().toISOString().replace(/\W/g, "")}`);
    this.trials = existsSync(path) ? parseTrialLog<Trial>(readFileSync(path, "utf8")) : [];
  }

  all(): readonly Trial[] {
    return this.trials;
  }

  add(raw: Trial): void {
    this.trials.push(raw);
    appendFileSync(this.path, `${JSON.stringify(raw)}\n`);
  }
}

export class FailoverTrialLog extends TrialLog<FailoverTrialRecord> {
  /** Counts the successful trials of a scenario on a cluster. */
  count(pair: ScheduledTrial): number {
    return this.trials.filter(
      (one) => formatTrialKey(one) === formatTrialKey(pair) && one.outageMs !== undefined,
    ).length;
  }

  /** Counts the failures since the last successful trial of a scenario on a cluster. */
  countConsecutiveFailures(pair: ScheduledTrial): number {
    const own = this.trials.filter((one) => formatTrialKey(one) === formatTrialKey(pair)).reverse();
    const good = own.findIndex(({ outageMs }) => outageMs !== undefined);
    return good < 0 ? own.length : good;
  }
}

/** Ignores the incomplete last line that a killed run can leave. */
export function parseTrialLog<Trial = FailoverTrialRecord>(text: string): Trial[] {
  return text.split("\n").flatMap((line) => {
    try {
      return line === "" ? [] : [JSON.parse(line) as Trial];
    } catch {
      return [];
    }
  });
}
