/** Measures the duration of each phase of a Job, and the peak memory of the Job and its mysqld. */
import { readFileSync } from "node:fs";
import { setPriority } from "node:os";
import type { JobProgress } from "../../../api/wire/jobProgress";
import type { BackupJobResult } from "../../../api/wire/backups";
import type { BackupJobProcess } from "../../kit/backup/backupJob";
import { sleep } from "../../kit/waits";

const POLL_INTERVAL_MS = 200;
/**
 * A Job's pod requests a fifth of a member's CPU, so it gets a fifth as much under contention. Adding 7 to
 * mysqld's nice value of 5 has the same effect.
 */
const JOB_NICE_VALUE = 12;

type Phase = JobProgress["phase"];

export interface JobProfile {
  readonly result: Extract<BackupJobResult, { path: string }>;
  readonly durationMs: number;
  /** Peak anonymous (unreclaimable) memory of all the Job's processes. */
  readonly peakBytes: number;
  /** Accurate to two seconds, which is how often a Job reports its phase. */
  readonly phasesMs: Readonly<Partial<Record<Phase, number>>>;
}

/** Profiles the Job until it exits. Throws with the Job's error if it fails. */
export async function profileJob(job: BackupJobProcess): Promise<JobProfile> {
  const { pid } = job.child;
  if (pid === undefined) throw new Error("the Job did not start");
  setPriority(pid, JOB_NICE_VALUE);
  const from = performance.now();
  const phaseStarts = new Map<Phase, number>();
  let [peakBytes, isRunning] = [0, true];
  const ended = job.exit.finally(() => (isRunning = false));
  while (isRunning) {
    peakBytes = Math.max(peakBytes, readAnonymousMemory(listProcessTree(pid)));
    const progress = job.lines().at(-1) as Partial<JobProgress> | undefined;
    if (progress?.phase !== undefined && !phaseStarts.has(progress.phase))
      phaseStarts.set(progress.phase, performance.now() - from);
    await Promise.race([ended, sleep(POLL_INTERVAL_MS)]);
  }
  const { code, result } = await ended;
  if (code !== 0 || "error" in result) throw new Error(`the Job failed: ${JSON.stringify(result)}`);
  const durationMs = performance.now() - from;
  return { result, durationMs, peakBytes, phasesMs: computePhaseDurations([...phaseStarts], durationMs) };
}

export const formatPhases = ({ phasesMs }: JobProfile): string =>
  Object.entries(phasesMs)
    .map(([phase, ms]) => `${phase} ${(ms / 1_000).toFixed(0)} s`)
    .join(", ");

function computePhaseDurations(
  phaseStarts: readonly (readonly [Phase, number])[],
  end: number,
): JobProfile["phasesMs"] {
  return Object.fromEntries(
    phaseStarts.map(([phase, at], n) => [phase, (phaseStarts[n + 1]?.[1] ?? end) - at]),
  );
}

export function listProcessTree(pid: number): readonly number[] {
  const children = readProcFile(`/proc/${pid}/task/${pid}/children`).split(" ").map(Number);
  return [pid, ...children.filter((child) => child > 0).flatMap(listProcessTree)];
}

export const readAnonymousMemory = (pids: readonly number[]): number =>
  pids
    .map((pid) => 1_024 * Number(/^RssAnon:\s*(\d+)/m.exec(readProcFile(`/proc/${pid}/status`))?.[1] ?? 0))
    .reduce((sum, bytes) => sum + bytes, 0);

export function readProcFile(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return ""; // The process has exited.
  }
}
