/** Measures time, CPU, memory and commit latency around a step. */
import { readdirSync } from "node:fs";
import type { Connection } from "mysql2/promise";
import { matchesProcessName } from "../../../sandbox/faults";
import { readServiceEndpoints } from "../../kit/cluster/read";
import { computePercentiles } from "../../kit/command/percentiles";
import { sleep } from "../../kit/waits";
import { listProcessTree, readAnonymousMemory, readProcFile } from "../backup/jobProfile";
import { computeCpuUtilisation, readCpuTicks } from "../cpuTicks";
import { CLUSTER, connectToMember } from "./cluster";
import type { RecoveryRecord } from "./plan";

export type Values = RecoveryRecord["values"];

const MEMORY_SAMPLE_MS = 500;
/** At most 100 commits per second. The warm-up lets the agents see the load before a clone starts. */
const LIGHT_LOAD = { writers: 4, pauseMs: 40, warmUpMs: 5_000 };
const COMMIT = { sql: "INSERT INTO commits (note) VALUES (UUID())", timeout: 30_000 };

export function startStopwatch(): () => number {
  const startedAt = performance.now();
  return () => (performance.now() - startedAt) / 1_000;
}

/** Adds the duration, the machine's CPU utilisation, and the peak anonymous memory of a Job and of an agent. */
export async function measureUsage(work: () => Promise<Values>): Promise<Values> {
  const peaks = { jobMib: 0, agentMib: 0 };
  const raise = (name: keyof typeof peaks, pids: readonly number[]): void => {
    peaks[name] = Math.max(peaks[name], readAnonymousMemory(pids) / 2 ** 20);
  };
  const timer = setInterval(() => {
    for (const pid of readdirSync("/proc").map(Number).filter(Number.isInteger)) {
      const line = readProcFile(`/proc/${pid}/cmdline`).replaceAll("\0", " ");
      if (/\/backup\.js (backup|restore) /.test(line)) raise("jobMib", listProcessTree(pid));
      else if (matchesProcessName({ comm: "", cmdline: line.split(" ") }, "agent")) raise("agentMib", [pid]);
    }
  }, MEMORY_SAMPLE_MS);
  const [readSeconds, ticks] = [startStopwatch(), readCpuTicks()];
  const values = await work().finally(() => clearInterval(timer));
  const after = readCpuTicks();
  const cpuPercent = 100 * computeCpuUtilisation(ticks, after);
  const stealPercent = (100 * (after.steal - ticks.steal)) / (after.total - ticks.total);
  return { seconds: readSeconds(), ...values, cpuPercent, stealPercent, ...peaks };
}

/**
 * Like `measureUsage`, while clients write. Every election and switchover starts a new term.
 * @param isDiskBusy selects the commits of a second percentile, which the idle parts of a step do not dilute
 */
export async function measureUnderLoad(
  work: () => Promise<Values>,
  isDiskBusy = () => false,
): Promise<Values> {
  const commits: { readonly ms: number; readonly isBusy: boolean }[] = [];
  const stop = new AbortController();
  let failedCommits = 0;
  const write = async (): Promise<void> => {
    let connection: Connection | undefined;
    while (!stop.signal.aborted) {
      try {
        connection ??= await connectToMember();
        const startedAt = performance.now();
        await connection.query(COMMIT);
        commits.push({ ms: performance.now() - startedAt, isBusy: isDiskBusy() });
      } catch {
        failedCommits += 1;
        connection?.destroy();
        connection = undefined;
      }
      await sleep(LIGHT_LOAD.pauseMs);
    }
    connection?.destroy();
  };
  const term = await readTerm();
  const writers = Array.from({ length: LIGHT_LOAD.writers }, write);
  await sleep(LIGHT_LOAD.warmUpMs);
  commits.length = 0;
  const values = await measureUsage(work).finally(() => stop.abort());
  await Promise.all(writers);
  const all = computePercentiles(commits.map(({ ms }) => ms));
  const busy = computePercentiles(commits.filter(({ isBusy }) => isBusy).map(({ ms }) => ms));
  if (!all) throw new Error("no client could commit during the step");
  return {
    ...values,
    commits: all.n,
    commitP99Ms: all.p99,
    ...(busy && { busyCommits: busy.n, busyCommitP99Ms: busy.p99 }),
    failedCommits,
    newTerms: (await readTerm()) - term,
  };
}

const readTerm = async (): Promise<number> => (await readServiceEndpoints(CLUSTER, "primary")).term ?? NaN;
