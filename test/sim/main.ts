/**
 * `make test-sim` runs many fault schedules, by default in two processes: --schedules N [--from N] [--workers N].
 * `--seed N` replays one schedule and prints its events. A failing schedule is printed with its seed and the
 * faults needed to reproduce it. A signal or --minutes N stops the run early.
 */
import { runSchedulesInParallel, type SimulationRunResult } from "./workerPool";
import { runFaultSchedule, shrinkFailingSchedule, traceFaultSchedule } from "./schedule";
import { formatSimulationSummary } from "./tally";

function readNumericFlag(name: string): number | undefined {
  const at = process.argv.indexOf(`--${name}`);
  return at < 0 ? undefined : Number(process.argv[at + 1]);
}

function replaySchedule(seed: number, lines: number): boolean {
  const verdict = runFaultSchedule(seed);
  const shrunk = verdict.failure === undefined ? verdict : shrinkFailingSchedule(verdict);
  console.log(traceFaultSchedule(shrunk, {}, lines));
  if (shrunk.failure === undefined) {
    const { acknowledged, terms, settleMs } = verdict;
    console.log(
      `seed ${seed}: passed; ${acknowledged} commits acknowledged, ${terms} terms, settled after ${settleMs} ms`,
    );
    return true;
  }
  console.log(`seed ${seed}: ${shrunk.failure}`);
  console.log(
    `faults after shrinking (originally ${verdict.faults.length}): ${JSON.stringify(shrunk.faults)}`,
  );
  return false;
}

async function run(from: number, count: number): Promise<SimulationRunResult> {
  const workers = readNumericFlag("workers") ?? 2;
  console.log(`seeds ${from} to ${from + count - 1} in ${workers} processes`);
  const deadline = { at: Date.now() + (readNumericFlag("minutes") ?? Infinity) * 60_000 };
  // A second signal terminates the process immediately.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => (deadline.at = 0));
  const print = (line: string): void => console.log(line);
  return runSchedulesInParallel({ from, count, workers, deadline, reportFailure: print, onProgress: print });
}

/** Prints the result, and returns true if every schedule passed. */
function report({ tally, seconds }: SimulationRunResult): boolean {
  const [first] = tally.failures;
  if (first !== undefined) replaySchedule(first.seed, 60);
  for (const line of formatSimulationSummary(tally, seconds)) console.log(line);
  const { schedules, failures } = tally;
  console.log(
    `simulation: ${schedules - failures.length} of ${schedules} schedules hold, ${failures.length} fail`,
  );
  return failures.length === 0;
}

async function main(): Promise<boolean> {
  const seed = readNumericFlag("seed");
  if (seed !== undefined) return replaySchedule(seed, readNumericFlag("lines") ?? 150);
  const count = readNumericFlag("schedules") ?? 1_000;
  const result = await run(readNumericFlag("from") ?? Math.floor(Date.now() / 1000) % 1_000_000_000, count);
  // Completing fewer schedules than requested is a failure, unless --minutes limits the run.
  return report(result) && (readNumericFlag("minutes") !== undefined || result.tally.schedules === count);
}

main().then(
  (passed) => (process.exitCode = passed ? 0 : 1),
  (error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  },
);
