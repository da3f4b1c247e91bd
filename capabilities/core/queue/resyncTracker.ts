/** Tracks the periodic resyncs, so that the probes can tell a stuck controller from an API server outage. */
import { isApiServerUnavailable, isForbiddenError } from "../../../lib/kube/errors";

/** "away" means that the API server was unavailable, "refused" is a 403, and "failed" is any other error. */
export type ResyncOutcome = "done" | "away" | "refused" | "failed";

export interface ResyncHealth {
  /** The time since the last successful resync. Each age initially counts from startup. */
  readonly doneAgeMs: number;
  /** The time since the last resync finished, with any outcome. */
  readonly endedAgeMs: number;
  /** The time since the last resync with an outcome other than "failed". */
  readonly blamelessAgeMs: number;
  /** Absent until the first resync has finished. */
  readonly last?: ResyncOutcome;
}

export function classifyResyncOutcome(error?: unknown): ResyncOutcome {
  if (error === undefined) return "done";
  if (isApiServerUnavailable(error)) return "away";
  return isForbiddenError(error) ? "refused" : "failed";
}

export class ResyncTracker {
  private doneMs: number;
  private endedMs: number;
  private blamelessMs: number;
  private last?: ResyncOutcome;

  constructor(private readonly nowMs: () => number) {
    this.doneMs = this.endedMs = this.blamelessMs = nowMs();
  }

  recordOutcome(outcome: ResyncOutcome): void {
    const nowMs = this.nowMs();
    this.last = outcome;
    this.endedMs = nowMs;
    if (outcome !== "failed") this.blamelessMs = nowMs;
    if (outcome === "done") this.doneMs = nowMs;
  }

  get facts(): ResyncHealth {
    const nowMs = this.nowMs();
    return {
      doneAgeMs: nowMs - this.doneMs,
      endedAgeMs: nowMs - this.endedMs,
      blamelessAgeMs: nowMs - this.blamelessMs,
      ...(this.last && { last: this.last }),
    };
  }
}
