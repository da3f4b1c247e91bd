import { setTimeout as sleep } from "node:timers/promises";
import type { Problem } from "./problems";

/** How long a store may keep us waiting. */
export interface Limits {
  /** For the answer to one request; those that carry data get the time for it, too. */
  readonly requestMs: number;
  /** A store that is out of order for longer has failed. */
  readonly patienceMs: number;
  /** Parts of an object that are sent at once, where the store takes them in any order; default 1. */
  readonly atOnce?: number;
}

/** So a store that does not answer has failed after two minutes, or three while a part is being sent. */
export const LIMITS: Limits = { requestMs: 30_000, patienceMs: 120_000 };

/** Slower connections than this, 2 Mbit/s, are taken for broken ones. */
const SLOWEST_BYTES_PER_MS = 256;
const LONGEST_PAUSE_MS = 10_000;

/** What may be over in a moment. Amazon's library learns the right time from the refusal. */
const PASSING: readonly Problem[] = ["no answer", "no host", "busy", "clock"];

/** An option of a library's call. */
export interface Until {
  readonly abortSignal: AbortSignal;
}

/**
 * The requests to one store. The libraries' own retries are off: they know no limit for silence, or each
 * another one.
 */
export class Requests {
  constructor(
    private readonly limits: Limits,
    private readonly problemOf: (error: unknown) => Problem,
  ) {}

  /** Sends the request until it is answered. `bytes` is what it carries. @throws its last error */
  ask<T>(request: (until: Until) => Promise<T>, bytes = 0): Promise<T> {
    return this.repeat(() => this.once(request, bytes));
  }

  /** Calls `attempt` with 1, 2, … until it succeeds or fails for good. */
  async repeat<T>(attempt: (number: number) => Promise<T>): Promise<T> {
    const end = performance.now() + this.limits.patienceMs;
    for (let number = 1; ; number++) {
      try {
        return await attempt(number);
      } catch (error) {
        const pauseMs = Math.min(250 * 2 ** number, LONGEST_PAUSE_MS);
        // One connection that dies in silence is no reason to fail, however much it carried.
        const isOver = number > 1 && performance.now() + pauseMs > end;
        if (isOver || !PASSING.includes(this.problemOf(error))) throw error;
        await sleep(pauseMs);
      }
    }
  }

  /** Sends the request one time. It ends at the limit; a stream that it answers with is not limited. */
  async once<T>(request: (until: Until) => Promise<T>, bytes = 0): Promise<T> {
    const ms = Math.round(this.limits.requestMs + bytes / SLOWEST_BYTES_PER_MS);
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), ms);
    try {
      return await request({ abortSignal: limit.signal });
    } catch (error) {
      throw limit.signal.aborted ? silence(ms) : error;
    } finally {
      clearTimeout(timer);
    }
  }
}

export const silence = (ms: number): Error =>
  Object.assign(new Error(`silent for ${Math.round(ms / 1000)} s`), { code: "ETIMEDOUT" });
