/** Tracks the periodic resyncs, so that the probes can tell a stuck controller from an API server outage. */
import { isAway, isRefusal } from "../../kube/errors";

/** "away" means that the API server was unavailable, "refused" is a 403, and "failed" is any other error. */
export type SweepEnd = "done" | "away" | "refused" | "failed";

export interface SweepFacts {
  /** The time since the last successful resync. Each age initially counts from startup. */
  readonly doneAgeMs: number;
  /** The time since the last resync finished, with any outcome. */
  readonly endedAgeMs: number;
  /** The time since the last resync with an outcome other than "failed". */
  readonly blamelessAgeMs: number;
  /** Absent until the first resync has finished. */
  readonly last?: SweepEnd;
}

export function sweepEnd(error?: unknown): SweepEnd {
  if (error === undefined) return "done";
  if (isAway(error)) return "away";
  return isRefusal(error) ? "refused" : "failed";
}

export class Sweeps {
  private doneMs: number;
  private endedMs: number;
  private blamelessMs: number;
  private last?: SweepEnd;

  constructor(private readonly nowMs: () => number) {
    this.doneMs = this.endedMs = this.blamelessMs = nowMs();
  }

  ended(end: SweepEnd): void {
    const nowMs = this.nowMs();
    this.last = end;
    this.endedMs = nowMs;
    if (end !== "failed") this.blamelessMs = nowMs;
    if (end === "done") this.doneMs = nowMs;
  }

  get facts(): SweepFacts {
    const nowMs = this.nowMs();
    return {
      doneAgeMs: nowMs - this.doneMs,
      endedAgeMs: nowMs - this.endedMs,
      blamelessAgeMs: nowMs - this.blamelessMs,
      ...(this.last && { last: this.last }),
    };
  }
}
