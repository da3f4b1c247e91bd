/** CPU time and memory of a pod's processes, from /proc: the sandbox's nodes share this machine's kernel. */
import { readFileSync } from "node:fs";
import {
  matchesProcessName,
  listPodProcesses,
  MYSQL_POD_PROCESSES,
  type MysqlPodProcess,
} from "../../../sandbox/faults";

export interface ProcessResourceUsage {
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
export function parseProcessUsage(pid: number, stat: string, status: string): ProcessResourceUsage {
  // The command's name is in parentheses and may contain anything; utime is field 14, stime 15.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const bytes = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(status)?.[1] ?? 0) * 1024;
  const cpuMs = (Number(fields[11]) + Number(fields[12])) * TICK_MS;
  return { pid, cpuMs, rssBytes: bytes("VmRSS"), peakBytes: bytes("VmHWM") };
}

/** Processes that are not running are omitted. */
export async function readPodProcessUsage(
  pod: string,
): Promise<Partial<Record<MysqlPodProcess, ProcessResourceUsage>>> {
  const found: Partial<Record<MysqlPodProcess, ProcessResourceUsage>> = {};
  for (const process of await listPodProcesses(pod)) {
    const kind = MYSQL_POD_PROCESSES.find((name) => matchesProcessName(process, name));
    if (kind !== undefined) found[kind] = readProcessUsage(process.pid);
  }
  return found;
}

/** Throws if the process has exited. */
export const readProcessUsage = (pid: number): ProcessResourceUsage =>
  parseProcessUsage(
    pid,
    readFileSync(`/proc/${pid}/stat`, "utf8"),
    readFileSync(`/proc/${pid}/status`, "utf8"),
  );

/** Returns the percentage of one core used between two samples, or undefined if the process restarted. */
export function computeCpuPercent(
  before: ProcessResourceUsage | undefined,
  after: ProcessResourceUsage | undefined,
  ms: number,
): number | undefined {
  if (!before || !after || before.pid !== after.pid) return undefined;
  return ((after.cpuMs - before.cpuMs) / ms) * 100;
}
