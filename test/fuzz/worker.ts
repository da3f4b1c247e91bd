/**
 * Runs inputs sequentially and publishes the current seed, so that the main thread can terminate a hung
 * worker and report its input.
 */
import { parentPort, workerData } from "node:worker_threads";
import { createSeededRandom } from "../kit/random";
import { assertDescriptiveError, FUZZ_TARGETS, type FuzzTarget } from "./targets";

export interface FuzzWorkerOptions {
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

export interface FuzzTargetResult {
  readonly target: string;
  readonly tried: number;
  readonly fault?: { readonly seed: number; readonly error: string };
}

const { targets, from, most, ms, at } = workerData as FuzzWorkerOptions;

/** Returns the stack trace if the input reveals a bug. */
async function tryInput(
  { generateInput: spoil, read }: FuzzTarget,
  seed: number,
): Promise<string | undefined> {
  try {
    await read(spoil(createSeededRandom(seed)));
  } catch (error) {
    try {
      assertDescriptiveError(error);
    } catch (fault) {
      return fault instanceof Error ? (fault.stack ?? fault.message) : String(fault);
    }
  }
  return undefined;
}

async function fuzzTarget(target: FuzzTarget): Promise<FuzzTargetResult> {
  const { name } = target;
  const until = Date.now() + ms;
  Atomics.store(at, 1, 0);
  for (let seed = from; seed < from + most && (seed === from || Date.now() < until); seed += 1) {
    Atomics.store(at, 0, seed);
    const error = await tryInput(target, seed);
    const tried = Atomics.add(at, 1, 1);
    if (error !== undefined) return { target: name, tried, fault: { seed, error } };
  }
  return { target: name, tried: Atomics.load(at, 1) };
}

async function main(): Promise<void> {
  for (const target of FUZZ_TARGETS.filter(({ name }) => targets.includes(name)))
    parentPort?.postMessage(await fuzzTarget(target));
}

void main();
