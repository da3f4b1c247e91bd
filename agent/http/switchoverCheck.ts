/**
 * Postpones a switchover that would roll back long transactions or release a backup's locks. The delay is
 * limited, because there may always be another long transaction.
 */
import type { SwitchoverRequest, SwitchoverResponse } from "../../api/wire/transfer";
import type { LongTransactionSummary } from "../mysqld/clients/longTransactions";

export interface SwitchoverCheckDependencies {
  /** Returns the work that a switchover would interrupt, or undefined if nothing is worth waiting for. */
  readonly findLongTransactions: () => Promise<LongTransactionSummary | undefined>;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly maxDelayMs?: number;
}

/** Measured from the first request. */
export const MAX_SWITCHOVER_DELAY_MS = 60_000;
/**
 * The delay starts again after this long without a request. The controller repeats its request every 30 s.
 */
const REQUEST_EXPIRY_MS = 100_000;

export type SwitchoverCheckResult =
  | Extract<SwitchoverResponse, { accepted: false }>
  | { readonly interruptedWork?: string };

/**
 * Returns the work that a switchover will interrupt if it may start now, or else the reason to wait. Never
 * rejects.
 */
export type SwitchoverCheck = (request: Pick<SwitchoverRequest, "spare">) => Promise<SwitchoverCheckResult>;

export function createSwitchoverCheck({
  findLongTransactions,
  now,
  maxDelayMs = MAX_SWITCHOVER_DELAY_MS,
}: SwitchoverCheckDependencies): SwitchoverCheck {
  let requestTimes: { readonly firstAt: number; readonly lastAt: number } | undefined;
  return async ({ spare = false }) => {
    // A failed check does not delay the switchover, because an unresponsive mysqld should not remain the
    // primary.
    const { description: interruptedWork, isCommitting = false } =
      (await findLongTransactions().catch(() => undefined)) ?? {};
    if (spare && isCommitting)
      return {
        accepted: false,
        reason: `a large commit is still being sent to the replicas: ${interruptedWork}`,
        waits: true,
      };
    const at = now();
    const firstAt =
      requestTimes !== undefined && at - requestTimes.lastAt < REQUEST_EXPIRY_MS ? requestTimes.firstAt : at;
    const leftMs = firstAt + maxDelayMs - at;
    if (interruptedWork === undefined || !spare || leftMs <= 0) {
      requestTimes = undefined;
      return { interruptedWork };
    }
    requestTimes = { firstAt, lastAt: at };
    const reason = `the switchover is postponed for up to ${Math.ceil(leftMs / 1_000)} s to let running work finish: ${interruptedWork}`;
    return { accepted: false, reason, waits: true };
  };
}
