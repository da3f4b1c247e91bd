/** Between two loads: what replicas have left to apply would take the cores from the next contestant. */
import { sleep } from "../../testkit/waits";
import { busyShare, readTicks } from "../ticks";

const LOOK_MS = 500;
/** Of all cores, above what they do at rest. One applier at work is half of two cores. */
const MARGIN = 0.15;
const LIMIT_MS = 60_000;

/** Share of the next `ms` in which the cores are at work, 0 to 1. */
export async function busyFor(ms: number): Promise<number> {
  const before = readTicks();
  await sleep(ms);
  return busyShare(before, readTicks());
}

/** Until the cores are about as busy as `atRest`. @returns ms that it took @throws when they stay busy */
export async function untilRest(atRest: number): Promise<number> {
  const began = performance.now();
  while ((await busyFor(LOOK_MS)) > atRest + MARGIN)
    if (performance.now() - began > LIMIT_MS)
      throw new Error("the cores are still busy a minute after a load: measure on an idle machine");
  return Math.round(performance.now() - began);
}
