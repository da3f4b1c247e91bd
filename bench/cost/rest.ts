/** Waits between measurements, so that replicas applying a backlog do not take CPU from the next setup. */
import { sleep } from "../../testkit/waits";
import { busyShare, readTicks } from "../ticks";

const LOOK_MS = 500;
/** Tolerated utilisation above the idle level. One busy applier adds 0.5 on two cores. */
const MARGIN = 0.15;
const LIMIT_MS = 60_000;

/** Returns the CPU utilisation over the next `ms`, from 0 to 1. */
export async function busyFor(ms: number): Promise<number> {
  const before = readTicks();
  await sleep(ms);
  return busyShare(before, readTicks());
}

/**
 * Waits until utilisation is close to the idle level and returns the elapsed milliseconds. Throws on timeout.
 */
export async function untilRest(atRest: number): Promise<number> {
  const began = performance.now();
  while ((await busyFor(LOOK_MS)) > atRest + MARGIN)
    if (performance.now() - began > LIMIT_MS)
      throw new Error(
        "the CPU is still busy a minute after the load stopped; run the benchmark on an idle machine",
      );
  return Math.round(performance.now() - began);
}
