/**
 * File locks between processes. They allow one sandbox per machine, and one build of each cached artefact at
 * a time.
 */
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CHECKOUT } from "../scripts/lib/directories";
import { LOCK_FILE } from "./config";
import { say } from "./log";
import { isAlive, processStart } from "./processes";
import { Refusal } from "./run";

export interface Holder {
  readonly checkout: string;
  readonly pid: number;
  /** Distinguishes the process from a later one with the same pid. */
  readonly start?: string;
}

/** Returns undefined if the lock is free or its file is incomplete. */
export function holder(file: string = LOCK_FILE): Holder | undefined {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as Holder;
  } catch {
    return undefined;
  }
}

export const holderAlive = (held: Holder): boolean => isAlive(held.pid, held.start);

export function decideLock(
  held: Holder | undefined,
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
export function checkMachine(): string | undefined {
  const held = holder();
  const verdict = decideLock(held, { checkout: CHECKOUT, alive: held !== undefined && holderAlive(held) });
  if (verdict === "refused" && held) {
    throw new Refusal(
      `This machine's sandbox is held by the checkout ${held.checkout} (process ${held.pid}). ` +
        "To remove it, run make sandbox-down in that checkout.",
    );
  }
  return verdict === "stale" ? held?.checkout : undefined;
}

/** Claims the machine's sandbox for this checkout. The claim becomes stale when the process `pid` exits. */
export function takeMachine(pid: number): void {
  const record: Holder = { checkout: CHECKOUT, pid, start: processStart(pid) };
  const file = openSync(LOCK_FILE, "w", 0o644);
  writeSync(file, JSON.stringify(record));
  closeSync(file);
}

export const releaseMachine = (): void => rmSync(LOCK_FILE, { force: true });

/** Waits for the lock, runs `work` and releases the lock. */
export async function exclusively<T>(file: string, work: () => Promise<T>): Promise<T> {
  mkdirSync(dirname(file), { recursive: true });
  let told = false;
  while (!tryTake(file)) {
    const held = holder(file);
    if (held && !holderAlive(held)) {
      rmSync(file, { force: true });
      continue;
    }
    if (!told && held) say(`waiting for process ${held.pid} in ${held.checkout} to release ${file}`);
    told = true;
    await sleep(500);
  }
  try {
    return await work();
  } finally {
    rmSync(file, { force: true });
  }
}

function tryTake(file: string): boolean {
  try {
    const handle = openSync(file, "wx");
    writeSync(
      handle,
      JSON.stringify({ checkout: CHECKOUT, pid: process.pid, start: processStart(process.pid) }),
    );
    closeSync(handle);
    return true;
  } catch {
    return false;
  }
}
