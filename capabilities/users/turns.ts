/**
 * Processes the resources of one reconcile with limited concurrency. A failure is written to the affected
 * resource's status, and the others continue.
 */
import { errorText } from "../../api/kinds/errorText";
import type { Log } from "../../kube/log";
import type { RunResult } from "../run/queue";
import { keyOf, type Declared } from "./kind";
import { troubleOf, type Trouble } from "./trouble";

const TOGETHER = 8;
export const TROUBLED_MS = 10_000;

export class Turns {
  private readonly failed = new Map<string, string>();

  /** `reportFailure` writes a failure to the resource's status. */
  constructor(
    private readonly complain: (object: Declared, trouble: Trouble) => Promise<void>,
    private readonly log?: Log,
  ) {}

  /** Returns the results of the successful calls, in input order. */
  async each<T extends Declared, R>(all: readonly T[], work: (one: T) => Promise<R>): Promise<readonly R[]> {
    const results: R[][] = all.map(() => []);
    const queue = all.entries();
    const worker = async (): Promise<void> => {
      for (const [at, one] of queue)
        await work(one).then(
          (result) => void (results[at] = [result]),
          (error: unknown) => this.fail(one, error),
        );
    };
    await Promise.all(Array.from({ length: TOGETHER }, worker));
    return results.flat();
  }

  /** Logs one line for all failures and returns the requeue delay, if there were any. */
  end(): RunResult | undefined {
    const [first] = this.failed;
    if (!first) return undefined;
    const [object, error] = first;
    this.log?.warn(
      { object, error, objects: this.failed.size },
      "failed to reconcile some accounts or databases, will retry",
    );
    return { requeueAfterMs: TROUBLED_MS };
  }

  private async fail(object: Declared, error: unknown): Promise<void> {
    this.failed.set(keyOf(object), errorText(error));
    await this.complain(object, troubleOf(error)).catch(() => undefined); // finish() logs the failure.
  }
}
