/** Runs schedules in several processes. They run a bundle, because the loader's wrappers halve throughput. */
import { fork, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { NODE } from "../../images/node";
import { add, emptyTally, type Tally } from "./tally";
import type { Range } from "./worker";

const ROOT = join(__dirname, "..", "..");
const CHUNK = 250;
const PROGRESS_MS = 15_000;
const DUTY_MS = 1_000;
/** The run stops after this many failures, because more would reveal nothing new. */
const FAILURES_MAX = 40;

export interface Run extends Range {
  readonly workers: number;
  /**
   * No batch starts after this time (epoch milliseconds), which may change during the run. Running batches
   * finish.
   */
  readonly stop: { readonly at: number };
  /** The fraction of a core that each process may use, which may change during the run. Defaults to 1. */
  readonly duty?: { readonly share: number };
  readonly say: (line: string) => void;
  /** Called with the progress. */
  readonly progress?: (line: string) => void;
}

export interface Outcome {
  readonly tally: Tally;
  readonly seconds: number;
}

export async function runMany({ from, count, workers, stop, duty, say, progress }: Run): Promise<Outcome> {
  const script = join(ROOT, "out", "sim", "worker.cjs");
  buildSync({ entryPoints: [join(__dirname, "worker.ts")], bundle: true, platform: "node", outfile: script });
  const started = Date.now();
  const tally = emptyTally();
  const seconds = (): number => (Date.now() - started) / 1000;
  let next = from;
  const take = (): Range | undefined => {
    if (next >= from + count || tally.failures.length >= FAILURES_MAX || Date.now() >= stop.at)
      return undefined;
    const range = { from: next, count: Math.min(CHUNK, from + count - next) };
    next += range.count;
    return range;
  };
  const done = (part: Tally): void => {
    for (const { seed, failure } of part.failures) say(`seed ${seed}: ${failure}`);
    add(tally, part);
  };
  const telling = setInterval(() => {
    const { schedules, acknowledged, failures } = tally;
    const rate = (schedules / seconds()).toFixed(0);
    progress?.(
      `${schedules} of ${count} schedules, ${rate} per second, ${acknowledged} commits, ${failures.length} failed`,
    );
  }, PROGRESS_MS);
  const processes = Array.from({ length: workers }, () => fork(script, [], { execPath: NODE, execArgv: [] }));
  const tellDuty = (): void =>
    processes.forEach((child) => duty !== undefined && child.connected && child.send(duty.share));
  const pacing = setInterval(tellDuty, DUTY_MS);
  try {
    tellDuty();
    await Promise.all(processes.map((child) => work(child, take, done)));
  } finally {
    clearInterval(telling);
    clearInterval(pacing);
  }
  return { tally, seconds: seconds() };
}

/** Sends batches to one process until none is left. Rejects if the process exits early. */
function work(
  child: ChildProcess,
  take: () => Range | undefined,
  done: (part: Tally) => void,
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
      done(part as Tally);
      feed();
    });
    child.on("exit", (code, signal) =>
      reject(new Error(`a simulation worker exited unexpectedly: ${code ?? signal}`)),
    );
    child.on("error", reject);
    feed();
  });
}
