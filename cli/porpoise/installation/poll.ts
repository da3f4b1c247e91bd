import { setTimeout as sleep } from "node:timers/promises";

export const INSTALL_POLL_INTERVAL_MS = 500;

/** @throws after `limitMs`, with the message from `describeTimeout` */
export async function pollWithTimeout(
  limitMs: number,
  isDone: () => Promise<boolean>,
  describeTimeout: () => string,
): Promise<void> {
  const untilMs = Date.now() + limitMs;
  while (!(await isDone())) {
    if (Date.now() > untilMs) throw new Error(`timed out after ${limitMs / 1_000} s: ${describeTimeout()}`);
    await sleep(INSTALL_POLL_INTERVAL_MS);
  }
}
