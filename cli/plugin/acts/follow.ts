/** Polls a resource until its action has finished. */
import { isAway } from "../../../kube/errors";
import { describeRef, refOf, type KubeObject } from "../../../kube/objects";
import { EXIT, Failure } from "../frame/failure";
import type { Call } from "../frame/verb";
import { bad, goesOn, type Progress } from "./progress";
import { ProgressLine } from "./progressLine";

export interface Followed<T extends KubeObject> {
  readonly progressOf: (object: T) => Progress;
  /** The result to report if the resource disappears. By default, that is a failure. */
  readonly gone?: Progress;
  /** The maximum time to wait. Unlimited by default. */
  readonly limitMs?: number;
  /** The command line that cancels the action. Absent if it cannot be cancelled. */
  readonly cancel?: string;
}

const EVERY_MS = 1_000;
/** Long enough for an API server to restart. */
const SILENCE_MS = 5 * 60_000;
const SILENT = goesOn("the API server is not responding; retrying");

export interface Ended<T> {
  /** The final state of the resource. */
  readonly last: T | undefined;
  readonly result: string;
}

/**
 * @returns undefined after Ctrl-C
 * @throws CliError if the action fails or the wait times out
 */
export async function follow<T extends KubeObject>(
  { world, connect }: Pick<Call, "world" | "connect">,
  object: T,
  { progressOf, gone, limitMs = Infinity, cancel }: Followed<T>,
): Promise<Ended<T> | undefined> {
  const { api } = await connect();
  const ref = refOf(object);
  const line = new ProgressLine(world.err);
  const cancelHint = cancel === undefined ? "" : ` To cancel it, run: ${cancel}`;
  const since = world.nowMs();
  let heardMs = since;
  const look = async (): Promise<Progress & { readonly last?: T }> => {
    try {
      const last = await api.get<T>(ref);
      heardMs = world.nowMs();
      return last ? { last, ...progressOf(last) } : (gone ?? bad(`${describeRef(ref)} was deleted`));
    } catch (error) {
      if (isAway(error) && world.nowMs() - heardMs < SILENCE_MS) return SILENT;
      throw error;
    }
  };
  try {
    for (; !world.signal.aborted; await world.pause(EVERY_MS)) {
      const { last, step, detail, end } = await look();
      if (end?.isGood) return { last, result: end.result };
      if (end) throw new Failure(end.result);
      const elapsedMs = world.nowMs() - since;
      if (elapsedMs > limitMs)
        throw new Failure(
          `timed out waiting for ${describeRef(ref)} (${step}). It is still in progress.${cancelHint}`,
          EXIT.timedOut,
        );
      line.show(step, elapsedMs, detail);
    }
  } finally {
    line.clear();
  }
  line.say(`${describeRef(ref)} is still in progress.${cancelHint}`);
  return undefined;
}
