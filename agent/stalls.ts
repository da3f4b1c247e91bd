/** Turns of the event loop that take too long: they delay heartbeats, and may cost a leader its lease. */
import { openSync, readSync } from "node:fs";
import { glance, GLANCE_MS } from "./glance";
import type { Log } from "./log";

/** All in ms, since the process began. */
interface Spent {
  readonly at: number;
  readonly user: number;
  readonly system: number;
  /** Ready to run, while others had the cores. */
  readonly queued: number;
}

/**
 * Reports turns that hold up a look for longer than `limitMs`, as all do that could cost a lease, and where
 * they went: the process was at work itself, it waited for a core (`queuedMs`: the pod needs more CPU), or
 * for something else, most likely a disk. Returns the end of the watch.
 */
export function watchStalls(log: Log, limitMs = 100, everyMs = GLANCE_MS): () => void {
  let last = spent();
  return glance(() => {
    const now = spent();
    const stalledMs = Math.round(now.at - last.at - everyMs);
    if (stalledMs > limitMs) {
      const since = (key: keyof Spent): number => Math.round(now[key] - last[key]);
      const where = { userMs: since("user"), systemMs: since("system"), queuedMs: since("queued") };
      log.warn({ stalledMs, ...where }, "the event loop stalled");
    }
    last = now;
  }, everyMs);
}

function spent(): Spent {
  const { user, system } = process.cpuUsage();
  return { at: performance.now(), user: user / 1_000, system: system / 1_000, queued: queuedMs() };
}

/** Held open, because opening it for every look costs eight times as much. Undefined: a kernel without it. */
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
 * Of the main thread: the second number of its schedstat, in ns (Documentation/scheduler/sched-stats.rst).
 */
function queuedMs(): number {
  if (schedstat === undefined) return 0;
  const text = buffer.toString("latin1", 0, readSync(schedstat, buffer, 0, buffer.length, 0));
  return Number(text.split(" ")[1]) / 1e6;
}
