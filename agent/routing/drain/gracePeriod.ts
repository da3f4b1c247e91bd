/** Limits optional work in a terminating pod to the cases in which the pod has time for it. */
import type { EndpointPublishTarget } from "../publish";
import { sleep } from "../../runtime/sleep";

/** A second deletion can cut the grace period to a second or two without another signal. */
const POLL_INTERVAL_MS = 500;

export interface GracePeriodConditions {
  readonly target: Pick<EndpointPublishTarget, "deletionGraceMs">;
  readonly minGraceMs: number;
  readonly shouldContinue: () => boolean;
}

/**
 * Starts `work` if the conditions hold, and stops waiting for it when they no longer do. Returns undefined
 * unless it finished. An unknown grace period counts as too short.
 */
export async function runWithinGracePeriod<T>(
  work: () => Promise<T>,
  { target, minGraceMs, shouldContinue }: GracePeriodConditions,
): Promise<T | undefined> {
  let running: Promise<{ readonly value: T }> | undefined;
  while (shouldContinue() && ((await target.deletionGraceMs()) ?? 0) >= minGraceMs) {
    running ??= work().then((value) => ({ value }));
    const result = await Promise.race([running, sleep(POLL_INTERVAL_MS)]);
    if (result) return result.value;
  }
  return undefined;
}

export interface TerminationLimits extends Pick<EndpointPublishTarget, "deletionGraceMs"> {
  /** Returns the time until the supervisor kills mysqld. A longer grace period does not extend it. */
  readonly shutdownLeftMs: () => number;
  /** Monotonic ms. */
  readonly now: () => number;
}

/**
 * Counts down the grace period of a pod that has just begun to terminate. As the target of
 * `runWithinGracePeriod`, it makes `minGraceMs` the time that must still be left.
 */
export class RemainingGracePeriod {
  private readonly startedAt: number;
  private totalMs: number | undefined;

  constructor(private readonly limits: TerminationLimits) {
    this.startedAt = limits.now();
  }

  /** Rereads the grace period. If that fails, the last known one still applies. */
  async deletionGraceMs(): Promise<number> {
    this.totalMs = (await this.limits.deletionGraceMs()) ?? this.totalMs;
    return this.remainingMs();
  }

  /** Returns 0 while the grace period is unknown. */
  remainingMs(): number {
    const { shutdownLeftMs, now } = this.limits;
    return Math.max(0, Math.min(this.startedAt + (this.totalMs ?? 0) - now(), shutdownLeftMs()));
  }
}
