/** Limits optional work in a terminating pod to the cases in which the pod has time for it. */
import type { EndpointPublishTarget } from "../publish";
import { sleep } from "../sleep";

/** A second deletion can cut the grace period to a second or two without another signal. */
const POLL_INTERVAL_MS = 500;

export interface GracePeriodConditions {
  readonly target: Pick<EndpointPublishTarget, "deletionGraceMs">;
  readonly minGraceMs: number;
  readonly isWanted: () => boolean;
}

/**
 * Starts `work` if the conditions hold, and stops waiting for it when they no longer do. Returns undefined
 * unless it finished. An unknown grace period counts as too short.
 */
export async function runWithinGracePeriod<T>(
  work: () => Promise<T>,
  { target, minGraceMs, isWanted }: GracePeriodConditions,
): Promise<T | undefined> {
  let running: Promise<{ readonly value: T }> | undefined;
  while (isWanted() && ((await target.deletionGraceMs()) ?? 0) >= minGraceMs) {
    running ??= work().then((value) => ({ value }));
    const result = await Promise.race([running, sleep(POLL_INTERVAL_MS)]);
    if (result) return result.value;
  }
  return undefined;
}
