/** A worker of workerPool.ts, which receives seed ranges and replies with their totals. */
import { sleep } from "../../agent/sleep";
import { runSchedule } from "./schedule";
import { emptyTally, note } from "./tally";

export interface Range {
  readonly from: number;
  readonly count: number;
}

/**
 * The worker runs this long between sleeps, so that other processes must queue as behind a noisy neighbour.
 */
const SLICE_MS = 40;
const SHARE_MIN = 0.01;

/** The fraction of a core to use, as last set by the parent. */
let share = 1;

// A terminal signals the entire process group. The parent handles the signal, and this batch finishes.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => undefined);

process.on("message", (message: Range | number) => {
  if (typeof message === "number") share = Math.max(message, SHARE_MIN);
  else void work(message);
});

async function work({ from, count }: Range): Promise<void> {
  const tally = emptyTally();
  let since = performance.now();
  for (let seed = from; seed < from + count; seed++) {
    note(tally, runSchedule(seed));
    const workedMs = performance.now() - since;
    if (share >= 1 || workedMs < SLICE_MS) continue;
    await sleep(workedMs * (1 / share - 1));
    since = performance.now();
  }
  process.send?.(tally);
}
