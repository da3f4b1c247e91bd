/** Detects event loop stalls, which delay heartbeats and can cost a leader its lease. */
import { openSync, readSync } from "node:fs";
import { pollOnSharedTimer, SHARED_POLL_INTERVAL_MS } from "./pollTimer";
import type { AgentLogger } from "./log";

/** All values are in milliseconds since the process started. */
interface ProcessTimes {
  readonly at: number;
  readonly user: number;
  readonly system: number;
  /** Time spent runnable but waiting for a CPU. */
  readonly queued: number;
}

/**
 * Logs stalls that delay a poll by more than `limitMs`, which includes all stalls that could cost a lease.
 * The log shows where the time went: the process was running, waiting for a CPU (`queuedMs`, so the pod needs
 * more CPU), or waiting for something else, most likely a disk. Returns a function that stops watching.
 */
export function watchEventLoopStalls(
  log: AgentLogger,
  limitMs = 100,
  everyMs = SHARED_POLL_INTERVAL_MS,
): () => void {
  let last = readProcessTimes();
  return pollOnSharedTimer(() => {
    const now = readProcessTimes();
    const stalledMs = Math.round(now.at - last.at - everyMs);
    if (stalledMs > limitMs) {
      const since = (key: keyof ProcessTimes): number => Math.round(now[key] - last[key]);
      const where = { userMs: since("user"), systemMs: since("system"), queuedMs: since("queued") };
      log.warn({ stalledMs, ...where }, "the event loop stalled");
    }
    last = now;
  }, everyMs);
}

function readProcessTimes(): ProcessTimes {
  const { user, system } = process.cpuUsage();
  return { at: performance.now(), user: user / 1_000, system: system / 1_000, queued: readRunQueueMs() };
}

/**
 * The file is kept open, because opening it for every poll costs eight times as much. Returns undefined if
 * the kernel does not provide it.
 */
function openSchedstat(): number | undefined {
  try {
    return openSync("/proc/self/schedstat", "r");
  } catch {
    return undefined;
  }
}

const schedstat = openSchedstat();
const buffer = Buffer.alloc(64);

/**
 * Reads the main thread's run queue time. It is the second field of schedstat, in nanoseconds
 * (Documentation/scheduler/sched-stats.rst).
 */
function readRunQueueMs(): number {
  if (schedstat === undefined) return 0;
  const text = buffer.toString("latin1", 0, readSync(schedstat, buffer, 0, buffer.length, 0));
  return Number(text.split(" ")[1]) / 1e6;
}
