/**
 * Suspends a process with SIGSTOP and confirms that it has stopped (mysql.md, Suspended servers).
 *
 * SIGKILL interrupts every thread at once. SIGSTOP only wakes the main thread, which stops the others when it
 * gets a CPU. Until then they can serve clients.
 */
import type { ChildProcess } from "node:child_process";
import { readFileHead, splitProcStat } from "./earlyExitDetection";

/** The lease leaves 100 ms for fencing, and the rest is reserved for SIGKILL (I7). */
const STOP_TIMEOUT_MS = 80;
const POLL_MS = 10;

export interface ProcessSuspension {
  /** Sends SIGCONT and returns how long the process was suspended, in milliseconds. */
  resume(): number;
  /** Stops watching a process that is dead or about to be killed. */
  abandon(): undefined;
}

export interface ProcessActivity {
  readonly isStopped: boolean;
  /** The CPU time of all threads, in clock ticks. */
  readonly ticks: number;
}

/** Parses proc_pid_stat(5) text. */
export function parseProcessActivity(stat: string): ProcessActivity {
  const fields = splitProcStat(stat);
  return { isStopped: "TtZX".includes(fields[0] ?? ""), ticks: Number(fields[11]) + Number(fields[12]) };
}

function readProcessActivity(pid: number | undefined): ProcessActivity {
  try {
    return parseProcessActivity(readFileHead(`/proc/${pid}/stat`));
  } catch {
    return { isStopped: true, ticks: 0 }; // The process has been reaped.
  }
}

/**
 * `onStillRunning` is called if the process has not stopped in time and is seen to use a CPU. A process whose
 * threads are all waiting for a CPU serves no client either.
 */
export function suspendProcess(child: ChildProcess, onStillRunning: () => void): ProcessSuspension {
  const startedAt = performance.now();
  child.kill("SIGSTOP");
  let before: ProcessActivity | undefined;
  const check = (): void => {
    const activity = readProcessActivity(child.pid);
    if (activity.isStopped) return;
    if (before !== undefined && activity.ticks > before.ticks) return onStillRunning();
    before = activity;
    timer = setTimeout(check, POLL_MS);
  };
  let timer = setTimeout(check, STOP_TIMEOUT_MS);
  return {
    resume() {
      clearTimeout(timer);
      child.kill("SIGCONT");
      return performance.now() - startedAt;
    },
    abandon: () => void clearTimeout(timer),
  };
}
