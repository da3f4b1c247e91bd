/** A worker of workerPool.ts, which receives seed ranges and replies with their totals. */
import { sleep } from "../../agent/runtime/sleep";
import { runFaultSchedule } from "./schedule";
import { createSimulationTotals, addScheduleResult } from "./tally";

export interface SeedRange {
  readonly from: number;
  readonly count: number;
}

/**
 * The worker runs this long between sleeps, so that other processes must queue as behind a noisy neighbour.
 */
const SLICE_MS = 40;
const MIN_CPU_SHARE = 0.01;

/** The fraction of a core to use, as last set by the parent. */
let share = 1;

// A terminal signals the entire process group. The parent handles the signal, and this batch finishes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => undefined);

process.on("message", (message: SeedRange | number) => {
  if (typeof message === "number") share = Math.max(message, MIN_CPU_SHARE);
  else void runBatch(message);
});

async function runBatch({ from, count }: SeedRange): Promise<void> {
  const tally = createSimulationTotals();
  let since = performance.now();
  for (let seed = from; seed < from + count; seed++) {
    addScheduleResult(tally, runFaultSchedule(seed));
    const workedMs = performance.now() - since;
    if (share >= 1 || workedMs < SLICE_MS) continue;
    await sleep(workedMs * (1 / share - 1));
    since = performance.now();
  }
  process.send?.(tally);
}
