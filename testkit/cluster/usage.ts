/** CPU time and memory of a pod's processes, from /proc: the sandbox's nodes share this machine's kernel. */
import { readFileSync } from "node:fs";
import { isProcess, podProcesses, PROCESSES, type ProcessKind } from "../../sandbox/faults";

export interface Usage {
  /** The CPU time since the process started. */
  readonly cpuMs: number;
  readonly rssBytes: number;
  /** The peak resident set size. */
  readonly peakBytes: number;
  /** A changed PID means that the process restarted and its CPU time was reset. */
  readonly pid: number;
}

/** Linux reports CPU time in units of 1/100 s (USER_HZ). */
const TICK_MS = 10;

/** Parses the contents of /proc/PID/stat and /proc/PID/status. */
export function parseUsage(pid: number, stat: string, status: string): Usage {
  // The command's name is in parentheses and may contain anything; utime is field 14, stime 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const bytes = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(status)?.[1] ?? 0) * 1024;
  const cpuMs = (Number(fields[11]) + Number(fields[12])) * TICK_MS;
  return { pid, cpuMs, rssBytes: bytes("VmRSS"), peakBytes: bytes("VmHWM") };
}

/** Processes that are not running are omitted. */
export async function podUsage(pod: string): Promise<Partial<Record<ProcessKind, Usage>>> {
  const found: Partial<Record<ProcessKind, Usage>> = {};
  for (const process of await podProcesses(pod)) {
    const kind = PROCESSES.find((name) => isProcess(process, name));
    if (kind !== undefined) found[kind] = readUsage(process.pid);
  }
  return found;
}

/** Throws if the process has exited. */
export const readUsage = (pid: number): Usage =>
  parseUsage(pid, readFileSync(`/proc/${pid}/stat`, "utf8"), readFileSync(`/proc/${pid}/status`, "utf8"));

/** Returns the percentage of one core used between two samples, or undefined if the process restarted. */
export function cpuPercent(
  before: Usage | undefined,
  after: Usage | undefined,
  ms: number,
): number | undefined {
  if (!before || !after || before.pid !== after.pid) return undefined;
  return ((after.cpuMs - before.cpuMs) / ms) * 100;
}
