/**
 * Runs inputs sequentially and publishes the current seed, so that the main thread can terminate a hung
 * worker and report its input.
 */
import { parentPort, workerData } from "node:worker_threads";
import { createSeededRandom } from "../kit/random";
import { assertDescriptiveError, FUZZ_TARGETS, type FuzzTarget } from "./targets";

export interface FuzzWorkerOptions {
  readonly targets: readonly string[];
  readonly firstSeed: number;
  readonly maxInputs: number;
  readonly timeLimitMs: number;
  /** Shared progress: [current seed, number of inputs tried]. */
  readonly progress: Int32Array;
}

export interface FuzzTargetResult {
  readonly target: string;
  readonly inputCount: number;
  readonly failure?: { readonly seed: number; readonly error: string };
}

const { targets, firstSeed, maxInputs, timeLimitMs, progress } = workerData as FuzzWorkerOptions;

/** Returns the stack trace if the input reveals a bug. */
async function tryInput({ generateInput, parse }: FuzzTarget, seed: number): Promise<string | undefined> {
  try {
    await parse(generateInput(createSeededRandom(seed)));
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
  const until = Date.now() + timeLimitMs;
  Atomics.store(progress, 1, 0);
  for (
    let seed = firstSeed;
    seed < firstSeed + maxInputs && (seed === firstSeed || Date.now() < until);
    seed += 1
  ) {
    Atomics.store(progress, 0, seed);
    const error = await tryInput(target, seed);
    const inputCount = Atomics.add(progress, 1, 1);
    if (error !== undefined) return { target: name, inputCount, failure: { seed, error } };
  }
  return { target: name, inputCount: Atomics.load(progress, 1) };
}

async function main(): Promise<void> {
  for (const target of FUZZ_TARGETS.filter(({ name }) => targets.includes(name)))
    parentPort?.postMessage(await fuzzTarget(target));
}

void main();
