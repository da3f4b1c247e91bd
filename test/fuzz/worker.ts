/**
 * Runs inputs sequentially and publishes the current seed, so that the main thread can terminate a hung
 * worker and report its input.
 */
import { parentPort, workerData } from "node:worker_threads";
import { random } from "../../testkit/random";
import { assertClear, TARGETS, type Target } from "./targets";

export interface Task {
  readonly targets: readonly string[];
  /** The first seed for each target. */
  readonly from: number;
  /** The maximum number of inputs per target. */
  readonly most: number;
  /** The time limit per target. */
  readonly ms: number;
  /** Shared progress: [current seed, number of inputs tried]. */
  readonly at: Int32Array;
}

export interface Tried {
  readonly target: string;
  readonly tried: number;
  readonly fault?: { readonly seed: number; readonly error: string };
}

const { targets, from, most, ms, at } = workerData as Task;

/** Returns the stack trace if the input reveals a bug. */
async function faultOf({ spoil, read }: Target, seed: number): Promise<string | undefined> {
  try {
    await read(spoil(random(seed)));
  } catch (error) {
    try {
      assertClear(error);
    } catch (fault) {
      return fault instanceof Error ? (fault.stack ?? fault.message) : String(fault);
    }
  }
  return undefined;
}

async function attempt(target: Target): Promise<Tried> {
  const { name } = target;
  const until = Date.now() + ms;
  Atomics.store(at, 1, 0);
  for (let seed = from; seed < from + most && (seed === from || Date.now() < until); seed += 1) {
    Atomics.store(at, 0, seed);
    const error = await faultOf(target, seed);
    const tried = Atomics.add(at, 1, 1);
    if (error !== undefined) return { target: name, tried, fault: { seed, error } };
  }
  return { target: name, tried: Atomics.load(at, 1) };
}

async function work(): Promise<void> {
  for (const target of TARGETS.filter(({ name }) => targets.includes(name)))
    parentPort?.postMessage(await attempt(target));
}

void work();
