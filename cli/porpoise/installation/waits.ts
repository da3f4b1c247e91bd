/** Polling with a timeout, for the installer. */
import { setTimeout as sleep } from "node:timers/promises";

export const POLL_MS = 500;

/** @throws after `limitMs`, with the message from `describeTimeout` */
export async function waitUntil(
  limitMs: number,
  isDone: () => Promise<boolean>,
  inVain: () => string,
): Promise<void> {
  const untilMs = Date.now() + limitMs;
  while (!(await isDone())) {
    if (Date.now() > untilMs) throw new Error(`timed out after ${limitMs / 1_000} s: ${inVain()}`);
    await sleep(POLL_MS);
  }
}
