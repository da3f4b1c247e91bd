/** Detects event loop stalls, which delay heartbeats and can cost a leader its lease. */
import { openSync, readSync } from "node:fs";
import { pollOnSharedTimer, SHARED_POLL_INTERVAL_MS } from "./pollTimer";
import type { AgentLogger } from "./log";

/** Totals since the process started. Times are in milliseconds. */
interface ProcessTimes {
  readonly sampledAt: number;
  readonly userMs: number;
  readonly systemMs: number;
  /** Time spent runnable but waiting for a CPU. */
  readonly queuedMs: number;
  /** The number of times that a page, usually of program code, had to be read from a disk. */
  readonly majorFaults: number;
  /** Time that the main thread waited for block I/O. It stays 0 unless `kernel.task_delayacct` is 1. */
  readonly blockIoMs: number;
}

/**
 * Logs stalls that delay a poll by more than `limitMs`, which includes all stalls that could cost a lease.
 * The log shows where the time went: the process was running, waiting for a CPU (`queuedMs`, so the pod needs
 * more CPU), or waiting for a disk (`majorFaults` and `blockIoMs`). Returns a function that stops watching.
 */
export function watchEventLoopStalls(
  log: AgentLogger,
  limitMs = 100,
  intervalMs = SHARED_POLL_INTERVAL_MS,
): () => void {
  let last = readProcessTimes();
  return pollOnSharedTimer(() => {
    const now = readProcessTimes();
    const stalledMs = Math.round(now.sampledAt - last.sampledAt - intervalMs);
    if (stalledMs > limitMs) {
      const since = (key: keyof ProcessTimes): number => Math.round(now[key] - last[key]);
      const where = { userMs: since("userMs"), systemMs: since("systemMs"), queuedMs: since("queuedMs") };
      const disk = { majorFaults: since("majorFaults"), blockIoMs: since("blockIoMs") };
      log.warn({ stalledMs, ...where, ...disk }, "the event loop stalled");
    }
    last = now;
  }, intervalMs);
}

function readProcessTimes(): ProcessTimes {
  const { userCPUTime, systemCPUTime, majorPageFault } = process.resourceUsage();
  return {
    sampledAt: performance.now(),
    userMs: userCPUTime / 1_000,
    systemMs: systemCPUTime / 1_000,
    queuedMs: readRunQueueMs(),
    majorFaults: majorPageFault,
    blockIoMs: parseBlockIoMs(readStat()),
  };
}

/** The second field is the run queue time in nanoseconds (Documentation/scheduler/sched-stats.rst). */
export const readRunQueueMs = (): number => Number(readSchedstat().split(" ")[1] ?? 0) / 1e6;

const CLOCK_TICK_MS = 10;

/** Reads field 42 of proc_pid_stat(5). Field 3 follows the command name, which may contain spaces. */
export function parseBlockIoMs(stat: string): number {
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return Number(fields[42 - 3] ?? 0) * CLOCK_TICK_MS;
}

/**
 * The file is kept open, because opening it for every poll costs eight times as much. The reader returns ""
 * if the kernel does not provide the file.
 */
function createProcReader(path: string): () => string {
  try {
    const file = openSync(path, "r");
    const buffer = Buffer.alloc(1_024);
    return () => buffer.toString("latin1", 0, readSync(file, buffer, 0, buffer.length, 0));
  } catch {
    return () => "";
  }
}

const readSchedstat = createProcReader("/proc/self/schedstat");
const readStat = createProcReader("/proc/thread-self/stat");
