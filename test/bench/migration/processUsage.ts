/** Measures the wall time of some work, and the CPU time and memory of each process that takes part in it. */
import { listProcessTree, readAnonymousMemory, readProcFile } from "../backup/jobProfile";
import { computeCpuUtilisation, readCpuTicks } from "../cpuTicks";

/** The CPU time that a process uses after its last sample is not counted. */
const SAMPLE_INTERVAL_MS = 100;
const TICKS_PER_SECOND = 100;

export interface ProcessUsage {
  readonly seconds: number;
  /** The utilisation of all cores, from 0 to 1, including unrelated processes. */
  readonly utilisation: number;
  readonly cpuSeconds: ReadonlyMap<string, number>;
  /** Anonymous (unreclaimable) memory. */
  readonly peakBytes: ReadonlyMap<string, number>;
}

/** Patterns for command lines. The first match names the process. */
const PROGRAMS = Object.entries({
  "source mysqld": /--datadir=\S+\/source\/data /,
  "target mysqld": /\/mysqld /,
  mysqldump: /\/mysqldump /,
  mysql: /\/mysql /,
  mydumper: /\/mydumper /,
  myloader: /\/myloader /,
  Job: / move-in /,
  link: / link /,
  agent: /(agent|supervisor)[^/ ]*\.js/,
});

/** Returns the sum of `utime` and `stime` (proc(5)), or NaN if the process has exited. */
function readCpuSeconds(pid: number): number {
  const fields = readProcFile(`/proc/${pid}/stat`)
    .replace(/^.*\) /, "")
    .split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** Covers the descendants of this process. */
export async function measureProcessUsage(work: () => Promise<unknown>): Promise<ProcessUsage> {
  const counted = new Map(listProcessTree(process.pid).map((pid) => [pid, readCpuSeconds(pid)]));
  const cpuSeconds = new Map<string, number>();
  const peakBytes = new Map<string, number>();
  const sample = (): void => {
    for (const pid of listProcessTree(process.pid)) {
      const command = readProcFile(`/proc/${pid}/cmdline`).replaceAll("\0", " ");
      const [name] = PROGRAMS.find(([, pattern]) => pattern.test(command)) ?? [];
      const seconds = readCpuSeconds(pid);
      if (name === undefined || Number.isNaN(seconds)) continue;
      cpuSeconds.set(name, (cpuSeconds.get(name) ?? 0) + seconds - (counted.get(pid) ?? 0));
      counted.set(pid, seconds);
      peakBytes.set(name, Math.max(peakBytes.get(name) ?? 0, readAnonymousMemory([pid])));
    }
  };
  const [startedAt, ticks] = [performance.now(), readCpuTicks()];
  const timer = setInterval(sample, SAMPLE_INTERVAL_MS);
  await work().finally(() => clearInterval(timer));
  sample();
  const seconds = (performance.now() - startedAt) / 1_000;
  return { seconds, utilisation: computeCpuUtilisation(ticks, readCpuTicks()), cpuSeconds, peakBytes };
}
