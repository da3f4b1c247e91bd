/** Polling for the fault tests. Unlike in ../waits.ts, an error ends the wait. */
import { sleep } from "../waits";

/**
 * Polls until the condition holds or rejects. `what` completes "waiting for" in the timeout error. If it is a
 * function, it is called only on timeout.
 */
export async function waitUntil(
  what: string | (() => string),
  condition: () => boolean | Promise<boolean>,
  { limitMs = 60_000, intervalMs = 25 } = {},
): Promise<void> {
  const until = performance.now() + limitMs;
  while (!(await condition())) {
    if (performance.now() > until)
      throw new Error(
        `timed out after ${limitMs} ms waiting for ${typeof what === "string" ? what : what()}`,
      );
    await sleep(intervalMs);
  }
}
