/** Tracks the periodic resyncs, so that the probes can tell a stuck controller from an API server outage. */
import { isApiServerUnavailable, isForbiddenError } from "../../../lib/kube/errors";

/** "unavailable" means that the API server was down, "refused" is a 403, and "failed" is any other error. */
export type ResyncOutcome = "done" | "unavailable" | "refused" | "failed";

export interface ResyncHealth {
  /** The time since the last successful resync. Each age initially counts from startup. */
  readonly sinceSuccessMs: number;
  /** The time since the last resync finished, with any outcome. */
  readonly sinceFinishMs: number;
  /** The time since the last resync with an outcome other than "failed". */
  readonly sinceNonFailureMs: number;
  /** Absent until the first resync has finished. */
  readonly lastOutcome?: ResyncOutcome;
}

export function classifyResyncOutcome(error?: unknown): ResyncOutcome {
  if (error === undefined) return "done";
  if (isApiServerUnavailable(error)) return "unavailable";
  return isForbiddenError(error) ? "refused" : "failed";
}

export class ResyncTracker {
  private lastSuccessMs: number;
  private lastFinishMs: number;
  private lastNonFailureMs: number;
  private lastOutcome?: ResyncOutcome;

  constructor(private readonly nowMs: () => number) {
    this.lastSuccessMs = this.lastFinishMs = this.lastNonFailureMs = nowMs();
  }

  recordOutcome(outcome: ResyncOutcome): void {
    const nowMs = this.nowMs();
    this.lastOutcome = outcome;
    this.lastFinishMs = nowMs;
    if (outcome !== "failed") this.lastNonFailureMs = nowMs;
    if (outcome === "done") this.lastSuccessMs = nowMs;
  }

  get health(): ResyncHealth {
    const nowMs = this.nowMs();
    return {
      sinceSuccessMs: nowMs - this.lastSuccessMs,
      sinceFinishMs: nowMs - this.lastFinishMs,
      sinceNonFailureMs: nowMs - this.lastNonFailureMs,
      ...(this.lastOutcome && { lastOutcome: this.lastOutcome }),
    };
  }
}
