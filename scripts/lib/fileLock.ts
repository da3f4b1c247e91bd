/** File locks between processes, which allow one build of each cached artefact at a time. */
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CHECKOUT_ROOT } from "./directories";
import { logProgress } from "./log";

function readProcessStat(pid: number): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/stat`, "utf8");
  } catch {
    return undefined;
  }
}

/**
 * Returns the start time in clock ticks since boot. PIDs are reused, so only both values together identify a
 * process.
 */
export function readProcessStartTime(pid: number): string | undefined {
  const stat = readProcessStat(pid);
  // The start time is field 22. Count from after the command name, which can contain any character.
  return stat?.slice(stat.lastIndexOf(")") + 2).split(" ")[19];
}

/** Checks that the process with this PID and start time is running and is not a zombie. */
export function isProcessAlive(pid: number, start: string | undefined): boolean {
  const stat = readProcessStat(pid);
  if (stat === undefined || stat.charAt(stat.lastIndexOf(")") + 2) === "Z") return false;
  return start === undefined || readProcessStartTime(pid) === start;
}

export interface LockHolder {
  readonly checkout: string;
  readonly pid: number;
  /** Distinguishes the process from a later one with the same pid. */
  readonly start?: string;
}

/** Returns undefined if the lock is free or its file is incomplete. */
export function readLockHolder(file: string): LockHolder | undefined {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as LockHolder;
  } catch {
    return undefined;
  }
}

export const isLockHolderAlive = (held: LockHolder): boolean => isProcessAlive(held.pid, held.start);

/** Waits for the lock, runs `work` and releases the lock. */
export async function withFileLock<T>(file: string, work: () => Promise<T>): Promise<T> {
  mkdirSync(dirname(file), { recursive: true });
  let hasLoggedWait = false;
  while (!tryAcquireLock(file)) {
    const held = readLockHolder(file);
    if (held && !isLockHolderAlive(held)) {
      rmSync(file, { force: true });
      continue;
    }
    if (!hasLoggedWait && held)
      logProgress(`waiting for process ${held.pid} in ${held.checkout} to release ${file}`);
    hasLoggedWait = true;
    await sleep(500);
  }
  try {
    return await work();
  } finally {
    rmSync(file, { force: true });
  }
}

function tryAcquireLock(file: string): boolean {
  try {
    const handle = openSync(file, "wx");
    writeSync(
      handle,
      JSON.stringify({ checkout: CHECKOUT_ROOT, pid: process.pid, start: readProcessStartTime(process.pid) }),
    );
    closeSync(handle);
    return true;
  } catch {
    return false;
  }
}
