/** Runs schedules in several processes. They run a bundle, because the loader's wrappers halve throughput. */
import { fork, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { POD_NODEJS_BINARY } from "../../scripts/images/node";
import { mergeSimulationTotals, createSimulationTotals, type SimulationTotals } from "./tally";
import type { SeedRange } from "./worker";

const ROOT = join(__dirname, "..", "..");
const SEEDS_PER_BATCH = 250;
const PROGRESS_MS = 15_000;
const DUTY_MS = 1_000;
/** The run stops after this many failures, because more would reveal nothing new. */
const MAX_FAILURES = 40;

export interface ParallelSimulationOptions extends SeedRange {
  readonly workers: number;
  /**
   * No batch starts after this time (epoch milliseconds), which may change during the run. Running batches
   * finish.
   */
  readonly deadline: { readonly at: number };
  /** The fraction of a core that each process may use, which may change during the run. Defaults to 1. */
  readonly dutyCycle?: { readonly share: number };
  readonly reportFailure: (line: string) => void;
  readonly onProgress?: (line: string) => void;
}

export interface SimulationRunResult {
  readonly tally: SimulationTotals;
  readonly seconds: number;
}

export async function runSchedulesInParallel({
  from,
  count,
  workers,
  deadline,
  dutyCycle,
  reportFailure,
  onProgress,
}: ParallelSimulationOptions): Promise<SimulationRunResult> {
  const script = join(ROOT, "out", "sim", "worker.cjs");
  buildSync({ entryPoints: [join(__dirname, "worker.ts")], bundle: true, platform: "node", outfile: script });
  const started = Date.now();
  const tally = createSimulationTotals();
  const seconds = (): number => (Date.now() - started) / 1000;
  let next = from;
  const take = (): SeedRange | undefined => {
    if (next >= from + count || tally.failures.length >= MAX_FAILURES || Date.now() >= deadline.at)
      return undefined;
    const range = { from: next, count: Math.min(SEEDS_PER_BATCH, from + count - next) };
    next += range.count;
    return range;
  };
  const done = (part: SimulationTotals): void => {
    for (const { seed, failure } of part.failures) reportFailure(`seed ${seed}: ${failure}`);
    mergeSimulationTotals(tally, part);
  };
  const progressTimer = setInterval(() => {
    const { schedules, acknowledged, failures } = tally;
    const rate = (schedules / seconds()).toFixed(0);
    onProgress?.(
      `${schedules} of ${count} schedules, ${rate} per second, ${acknowledged} commits, ${failures.length} failed`,
    );
  }, PROGRESS_MS);
  const processes = Array.from({ length: workers }, () =>
    fork(script, [], { execPath: POD_NODEJS_BINARY, execArgv: [] }),
  );
  const sendCpuShare = (): void =>
    processes.forEach((child) => dutyCycle !== undefined && child.connected && child.send(dutyCycle.share));
  const cpuShareTimer = setInterval(sendCpuShare, DUTY_MS);
  try {
    sendCpuShare();
    await Promise.all(processes.map((child) => feedWorker(child, take, done)));
  } finally {
    clearInterval(progressTimer);
    clearInterval(cpuShareTimer);
  }
  return { tally, seconds: seconds() };
}

/** Sends batches to one process until none is left. Rejects if the process exits early. */
function feedWorker(
  child: ChildProcess,
  take: () => SeedRange | undefined,
  done: (part: SimulationTotals) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const feed = (): void => {
      const range = take();
      if (range !== undefined) return void child.send(range);
      child.removeAllListeners("exit");
      child.disconnect();
      resolve();
    };
    child.on("message", (part) => {
      done(part as SimulationTotals);
      feed();
    });
    child.on("exit", (code, signal) =>
      reject(new Error(`a simulation worker exited unexpectedly: ${code ?? signal}`)),
    );
    child.on("error", reject);
    feed();
  });
}
