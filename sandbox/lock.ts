/** The lock that allows one sandbox per machine. */
import { closeSync, openSync, rmSync, writeSync } from "node:fs";
import { CHECKOUT_ROOT } from "../scripts/lib/directories";
import { SANDBOX_OWNER_FILE } from "./config";
import { UserFacingError } from "../scripts/lib/run";
import {
  readProcessStartTime,
  type LockHolder,
  readLockHolder,
  isLockHolderAlive,
} from "../scripts/lib/fileLock";

export const readSandboxOwner = (): LockHolder | undefined => readLockHolder(SANDBOX_OWNER_FILE);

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
  const held = readSandboxOwner();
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
