/**
 * Processes the resources of one reconcile with limited concurrency. A failure is written to the affected
 * resource's status, and the others continue.
 */
import pMap, { pMapSkip } from "p-map";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { ControllerLogger } from "../../../lib/kube/log";
import type { ReconcileResult } from "../../core/queue/queue";
import { getAccountResourceKey, type AccountResource } from "./resources";
import { classifyAccountApiFailure, type AccountApiFailure } from "./apiFailure";

const MAX_CONCURRENCY = 8;
export const ACCOUNT_FAILURE_REQUEUE_MS = 10_000;

export class AccountBatchRunner {
  private readonly failures = new Map<string, string>();

  constructor(
    private readonly reportFailure: (object: AccountResource, failure: AccountApiFailure) => Promise<void>,
    private readonly log?: ControllerLogger,
  ) {}

  /** Returns the results of the successful calls, in input order. */
  async runEach<T extends AccountResource, R>(
    all: readonly T[],
    work: (one: T) => Promise<R>,
  ): Promise<readonly R[]> {
    const attempt = (one: T): Promise<R | typeof pMapSkip> =>
      work(one).catch((error: unknown) => this.fail(one, error).then((): typeof pMapSkip => pMapSkip));
    return pMap(all, attempt, { concurrency: MAX_CONCURRENCY });
  }

  /** Logs one line for all failures and returns the requeue delay, if there were any. */
  finish(): ReconcileResult | undefined {
    const [first] = this.failures;
    if (!first) return undefined;
    const [object, error] = first;
    this.log?.warn(
      { object, error, objects: this.failures.size },
      "failed to reconcile some accounts or databases, will retry",
    );
    return { requeueAfterMs: ACCOUNT_FAILURE_REQUEUE_MS };
  }

  private async fail(object: AccountResource, error: unknown): Promise<void> {
    this.failures.set(getAccountResourceKey(object), getErrorMessage(error));
    await this.reportFailure(object, classifyAccountApiFailure(error)).catch(() => undefined); // finish() logs the failure.
  }
}
