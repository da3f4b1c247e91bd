/**
 * File locks between processes. They allow one sandbox per machine, and one build of each cached artefact at
 * a time.
 */
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { SANDBOX_OWNER_FILE } from "./config";
import { logProgress } from "../scripts/lib/log";
import { isProcessAlive, readProcessStartTime } from "./processes";
import { UserFacingError } from "../scripts/lib/run";

export interface LockHolder {
  readonly checkout: string;
  readonly pid: number;
  /** Distinguishes the process from a later one with the same pid. */
  readonly start?: string;
}

/** Returns undefined if the lock is free or its file is incomplete. */
export function readLockHolder(file: string = SANDBOX_OWNER_FILE): LockHolder | undefined {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as LockHolder;
  } catch {
    return undefined;
  }
}

export const isLockHolderAlive = (held: LockHolder): boolean => isProcessAlive(held.pid, held.start);

export function classifySandboxLock(
  held: LockHolder | undefined,
  facts: { readonly checkout: string; readonly alive: boolean },
): "free" | "ours" | "stale" | "refused" {
  if (!held) return "free";
  if (held.checkout === facts.checkout) return "ours";
  return facts.alive ? "refused" : "stale";
}

/**
 * Returns the checkout of a crashed sandbox that needs cleaning up, if there is one.
 * @throws UserFacingError if another checkout's sandbox is running.
 */
export function checkSandboxOwnership(): string | undefined {
  const held = readLockHolder();
  const verdict = classifySandboxLock(held, {
    checkout: CHECKOUT_ROOT,
    alive: held !== undefined && isLockHolderAlive(held),
  });
  if (verdict === "refused" && held) {
    throw new UserFacingError(
      `This machine's sandbox is held by the checkout ${held.checkout} (process ${held.pid}). ` +
        "To remove it, run make sandbox-down in that checkout.",
    );
  }
  return verdict === "stale" ? held?.checkout : undefined;
}

/** Claims the machine's sandbox for this checkout. The claim becomes stale when the process `pid` exits. */
export function claimSandboxOwnership(pid: number): void {
  const record: LockHolder = { checkout: CHECKOUT_ROOT, pid, start: readProcessStartTime(pid) };
  const file = openSync(SANDBOX_OWNER_FILE, "w", 0o644);
  writeSync(file, JSON.stringify(record));
  closeSync(file);
}

export const releaseSandboxOwnership = (): void => rmSync(SANDBOX_OWNER_FILE, { force: true });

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
