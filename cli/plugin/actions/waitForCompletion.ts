/** Polls a resource until its action has finished. */
import { isApiServerUnavailable } from "../../../lib/kube/errors";
import { describeObjectRef, toObjectRef, type KubeObject } from "../../../lib/kube/objects";
import { CLI_EXIT_CODES, CliError } from "../framework/errors";
import type { CommandInvocation } from "../framework/command";
import { buildFailedProgress, buildRunningProgress, type ActionProgress } from "./progress";
import { ProgressLine } from "./progressLine";

export interface CompletionWaitOptions<T extends KubeObject> {
  readonly getProgress: (object: T) => ActionProgress;
  /** The result to report if the resource disappears. By default, that is a failure. */
  readonly gone?: ActionProgress;
  /** The maximum time to wait, unless --wait-timeout overrides it. */
  readonly limitMs?: number;
  /** The command line that cancels the action. Absent if it cannot be cancelled. */
  readonly cancel?: string;
}

/** Long enough for actions that copy a large database. */
export const DEFAULT_WAIT_LIMIT_MS = 24 * 3_600_000;
/** For actions that copy no data. */
export const SHORT_WAIT_LIMIT_MS = 30 * 60_000;
const POLL_INTERVAL_MS = 1_000;
/** Long enough for an API server to restart. */
const MAX_API_OUTAGE_MS = 5 * 60_000;
const API_UNAVAILABLE = buildRunningProgress("the API server is not responding; retrying");

export interface CompletedAction<T> {
  /** The final state of the resource. */
  readonly last: T | undefined;
  readonly result: string;
}

/**
 * @returns undefined after Ctrl-C
 * @throws CliError if the action fails or the wait times out
 */
export async function waitForCompletion<T extends KubeObject>(
  { world, connect, waitLimitMs }: Pick<CommandInvocation, "world" | "connect" | "waitLimitMs">,
  object: T,
  { getProgress: progressOf, gone, limitMs = DEFAULT_WAIT_LIMIT_MS, cancel }: CompletionWaitOptions<T>,
): Promise<CompletedAction<T> | undefined> {
  const { api } = await connect();
  const ref = toObjectRef(object);
  const line = new ProgressLine(world.err);
  const cancelHint = cancel === undefined ? "" : ` To cancel it, run: ${cancel}`;
  const since = world.nowMs();
  let lastResponseMs = since;
  const poll = async (): Promise<ActionProgress & { readonly last?: T }> => {
    try {
      const last = await api.get<T>(ref);
      lastResponseMs = world.nowMs();
      return last
        ? { last, ...progressOf(last) }
        : (gone ?? buildFailedProgress(`${describeObjectRef(ref)} was deleted`));
    } catch (error) {
      if (isApiServerUnavailable(error) && world.nowMs() - lastResponseMs < MAX_API_OUTAGE_MS)
        return API_UNAVAILABLE;
      throw error;
    }
  };
  try {
    for (; !world.signal.aborted; await world.pause(POLL_INTERVAL_MS)) {
      const { last, step, detail, end } = await poll();
      if (end?.isGood) return { last, result: end.result };
      if (end) throw new CliError(end.result);
      const elapsedMs = world.nowMs() - since;
      if (elapsedMs > (waitLimitMs ?? limitMs))
        throw new CliError(
          `timed out waiting for ${describeObjectRef(ref)} (${step}). It is still in progress.${cancelHint}`,
          CLI_EXIT_CODES.timedOut,
        );
      line.show(step, elapsedMs, detail);
    }
  } finally {
    line.clear();
  }
  line.printLine(`${describeObjectRef(ref)} is still in progress.${cancelHint}`);
  return undefined;
}
