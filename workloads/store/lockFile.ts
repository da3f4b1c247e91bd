import { createHash } from "node:crypto";
import { rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathExists } from "../../utils/pathExists";
import { collectErrorCodes } from "./problems";

/** A lock is held for one rename. One that outlasts this was left by a process that was killed. */
const ABANDONED_MS = 30_000;
const POLL_MS = 100;

/**
 * Renames `file` to `target` unless the target exists, on file systems without hard links. Only the process
 * that creates the lock file may check and rename.
 * @returns false if the target already exists
 */
export async function renameIfAbsentWithLock(
  file: string,
  target: string,
  abandonedMs = ABANDONED_MS,
): Promise<boolean> {
  const lock = getLockFilePath(file, target);
  let end = performance.now() + abandonedMs;
  while (!(await tryLock(lock))) {
    await sleep(POLL_MS);
    if (performance.now() < end) continue;
    await rm(lock, { force: true });
    end = performance.now() + abandonedMs;
  }
  try {
    const exists = await pathExists(target);
    if (!exists) await rename(file, target);
    return !exists;
  } finally {
    await rm(lock, { force: true });
  }
}

/** The lock is next to `file`, so that it does not appear in listings. */
export const getLockFilePath = (file: string, target: string): string =>
  join(dirname(file), `${createHash("sha256").update(target).digest("hex")}.lock`);

async function tryLock(lock: string): Promise<boolean> {
  try {
    await writeFile(lock, "", { flag: "wx" });
    return true;
  } catch (error) {
    if (collectErrorCodes(error).includes("EEXIST")) return false;
    throw error;
  }
}
