/** Waits between measurements, so that replicas applying a backlog do not take CPU from the next setup. */
import { sleep } from "../../kit/waits";
import { computeOwnCpuUtilisation, readCpuTicks } from "../cpuTicks";

const TICK_MS = 10;
const SAMPLE_MS = 500;
/** Tolerated utilisation above the idle level. One busy applier adds 0.5 on two cores. */
const MARGIN = 0.15;
const TIMEOUT_MS = 60_000;

/** Returns the CPU utilisation over the next `ms`, from 0 to 1. */
export async function measureCpuUtilisation(ms: number): Promise<number> {
  const before = readCpuTicks();
  await sleep(ms);
  return computeOwnCpuUtilisation(before, readCpuTicks());
}

/** Returns a function that reads the CPU time, in milliseconds, that the machine has used above its idle level. */
export function startCpuMeter(idleUtilisation: number): () => number {
  const before = readCpuTicks();
  return () => {
    const after = readCpuTicks();
    return (
      (computeOwnCpuUtilisation(before, after) - idleUtilisation) * (after.total - before.total) * TICK_MS
    );
  };
}

/**
 * Waits until utilisation is close to the idle level and returns the elapsed milliseconds. Throws on timeout.
 */
export async function waitForIdleCpu(idleUtilisation: number): Promise<number> {
  const startedAt = performance.now();
  while ((await measureCpuUtilisation(SAMPLE_MS)) > idleUtilisation + MARGIN)
    if (performance.now() - startedAt > TIMEOUT_MS)
      throw new Error(
        "the CPU is still busy a minute after the load stopped; run the benchmark on an idle machine",
      );
  return Math.round(performance.now() - startedAt);
}
