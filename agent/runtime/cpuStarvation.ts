/** Detects that the event loop spends much of its time waiting for a CPU. */

const SAMPLE_MS = 1_000;
const STARVED_FRACTION = 0.25;
const HOLD_MS = 10_000;

/**
 * `readQueuedMs` returns the event loop's total time in the kernel's run queue. The returned function tells
 * whether a recent sample was starved, and takes at most one sample per second.
 */
export function createCpuStarvationDetector(readQueuedMs: () => number): (now: number) => boolean {
  let last: { readonly at: number; readonly queuedMs: number } | undefined;
  let starvedUntil = -Infinity;
  return (now) => {
    if (last === undefined || now - last.at >= SAMPLE_MS) {
      const queuedMs = readQueuedMs();
      if (last !== undefined && queuedMs - last.queuedMs > STARVED_FRACTION * (now - last.at))
        starvedUntil = now + HOLD_MS;
      last = { at: now, queuedMs };
    }
    return now < starvedUntil;
  };
}
