/** Polling with deadlines. A timeout error names what was awaited and the last observed state. */
import { getFirstErrorLine } from "./errors";

export const sleep = (ms: number): Promise<void> => new Promise((wake) => setTimeout(wake, ms));

export interface WaitOptions {
  readonly deadlineMs: number;
  /** The polling interval. Defaults to 100. */
  readonly intervalMs?: number;
}

/** A wait timed out. The message is suitable for printing to the user. */
export class WaitTimeoutError extends Error {}

/** A probe throws this to end its wait at once, because the awaited state can no longer be reached. */
export class WaitAbandonedError extends Error {}

/**
 * Polls until `probe` returns `{ value }`. Until then, the probe returns or throws a description of what is
 * missing.
 * @throws WaitTimeoutError with the last description.
 */
export async function waitFor<T>(
  description: string,
  { deadlineMs, intervalMs = 100 }: WaitOptions,
  probe: () => Promise<{ readonly value: T } | string> | { readonly value: T } | string,
): Promise<T> {
  const end = Date.now() + deadlineMs;
  let last = "no result";
  do {
    try {
      const result = await awaitWithTimeout(Math.max(1000, end - Date.now()), Promise.resolve(probe()));
      if (typeof result !== "string") return result.value;
      last = result;
    } catch (cause) {
      if (cause instanceof WaitAbandonedError) throw cause;
      // The last probe may have had too little time, and must not hide what the earlier ones saw.
      last = Date.now() < end ? getFirstErrorLine(cause) : `${last}; then: ${getFirstErrorLine(cause)}`;
    }
    await sleep(intervalMs);
  } while (Date.now() < end);
  throw new WaitTimeoutError(
    `timed out after ${Math.round(deadlineMs / 1000)} s waiting for "${description}"; last seen: ${last}`,
  );
}

/**
 * Polls until a condition is true. Errors count as false, because the server may still be starting. The
 * timeout is generous, because a busy machine is four times slower.
 * @throws Error that names the condition, and the error of the last attempt if there was one.
 */
export async function waitUntil(
  description: string,
  condition: () => boolean | Promise<boolean>,
  timeoutMs = 60_000,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    let cause: unknown;
    try {
      if (await condition()) return;
    } catch (error) {
      cause = error;
    }
    if (performance.now() > deadline) {
      const last = cause === undefined ? "" : `; last error: ${String(cause)}`;
      throw new Error(`timed out after ${timeoutMs} ms waiting for "${description}"${last}`, { cause });
    }
    await sleep(20);
  }
}

/** Returns the result of `work`, or rejects after `ms`. The work is not cancelled. */
export async function awaitWithTimeout<T>(ms: number, work: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, fail) => {
    timer = setTimeout(() => fail(new Error(`no response within ${ms} ms`)), ms);
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
