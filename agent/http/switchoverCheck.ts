/**
 * Postpones a switchover that would roll back long transactions or release a backup's locks, and then until
 * its target has applied those transactions. Both delays are limited, because there may always be another
 * long transaction.
 */
import type { SwitchoverRequest, SwitchoverResponse } from "../../api/wire/transfer";
import type { LongTransactionSummary } from "../mysqld/clients/longTransactions";
import type { SwitchoverTargetResult } from "../topology/topology";

export interface SwitchoverCheckDependencies {
  /** Returns the work that a switchover would interrupt, or undefined if nothing is worth waiting for. */
  readonly findLongTransactions: () => Promise<LongTransactionSummary | undefined>;
  /** Checks that a replica has executed everything that this member has committed so far. */
  readonly hasAppliedCommits: (instance: string) => Promise<boolean>;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly maxDelayMs?: number;
}

/** The wait for work is measured from the first request, and that for the target from the end of the work. */
export const MAX_SWITCHOVER_DELAY_MS = 60_000;
/**
 * The delay starts again after this long without a request. The controller repeats its request every 30 s.
 */
const REQUEST_EXPIRY_MS = 100_000;

export type SwitchoverCheckResult =
  | Extract<SwitchoverResponse, { accepted: false }>
  | { readonly interruptedWork?: string };

/**
 * Returns the work that a switchover to `target` will interrupt if it may start now, or else why it may not.
 * Never rejects.
 */
export type SwitchoverCheck = (
  request: Pick<SwitchoverRequest, "spare">,
  target: SwitchoverTargetResult,
) => Promise<SwitchoverCheckResult>;

/** The times of the requests for a switchover that is being postponed. */
interface Postponement {
  readonly firstAt: number;
  readonly lastAt: number;
  readonly workSeenAt: number;
}

const postpone = (reason: string): SwitchoverCheckResult => ({ accepted: false, reason, waits: true });

const postponeForUpTo = (leftMs: number, purpose: string): SwitchoverCheckResult =>
  postpone(`the switchover is postponed for up to ${Math.ceil(leftMs / 1_000)} s to ${purpose}`);

export function createSwitchoverCheck({
  findLongTransactions,
  hasAppliedCommits,
  now,
  maxDelayMs = MAX_SWITCHOVER_DELAY_MS,
}: SwitchoverCheckDependencies): SwitchoverCheck {
  let postponement: Postponement | undefined;

  function waitForWork({ description, isCommitting }: LongTransactionSummary) {
    const at = now();
    const firstAt = postponement?.firstAt ?? at;
    postponement = { firstAt, lastAt: at, workSeenAt: at };
    if (isCommitting) return postpone(`a large commit is still being sent to the replicas: ${description}`);
    const leftMs = firstAt + maxDelayMs - at;
    return leftMs > 0 ? postponeForUpTo(leftMs, `let running work finish: ${description}`) : undefined;
  }

  /** The replicas start to apply a transaction only when it has ended on the primary. */
  async function waitForTarget(target: SwitchoverTargetResult) {
    if (postponement === undefined) return undefined;
    postponement = { ...postponement, lastAt: now() };
    const leftMs = postponement.workSeenAt + maxDelayMs - now();
    if (leftMs <= 0) return undefined;
    if ("reason" in target) return postponeForUpTo(leftMs, `let a replica catch up: ${target.reason}`);
    if (await hasAppliedCommits(target.to).catch(() => true)) return undefined;
    return postponeForUpTo(leftMs, `let ${target.to} apply the work that has finished`);
  }

  return async ({ spare = false }, target) => {
    if (!spare || now() - (postponement?.lastAt ?? -Infinity) >= REQUEST_EXPIRY_MS) postponement = undefined;
    if ("reason" in target)
      return (await waitForTarget(target)) ?? { accepted: false, reason: target.reason };
    // A failed check does not delay the switchover, because an unresponsive mysqld should not remain the
    // primary.
    const work = await findLongTransactions().catch(() => undefined);
    if (spare) {
      const wait = work === undefined ? await waitForTarget(target) : waitForWork(work);
      if (wait !== undefined) return wait;
    }
    postponement = undefined;
    return { interruptedWork: work?.description };
  };
}
