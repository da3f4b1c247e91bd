import { computeBackoffMs } from "../../utils/backoff";
import type { StoreErrorCategory } from "./problems";
import type { StoreSession } from "./session";

export interface StoreRequestLimits {
  /** The timeout of one request. Requests with data get extra time to transfer it. */
  readonly requestTimeoutMs: number;
  /** How long to keep retrying a failing request. */
  readonly retryTimeoutMs: number;
  /**
   * Replaces `retryTimeoutMs` once a request has succeeded. Rejected credentials are then retried too, because
   * their renewal may not have reached the pod yet. Later requests do not wait again for the same outage.
   */
  readonly outageTimeoutMs?: number;
  /** The number of parts uploaded concurrently, if the store accepts them in any order. Defaults to 1. */
  readonly uploadConcurrency?: number;
  /** The number of ranges of a large object that are downloaded concurrently. Defaults to 1. */
  readonly downloadConcurrency?: number;
  /** Receives the cause before each pause between attempts, and undefined when a request has ended. */
  readonly onWait?: (cause: StoreErrorCategory | undefined) => void;
}

/** An unresponsive store causes a failure after two minutes, or three while a part is being uploaded. */
export const DEFAULT_STORE_LIMITS: StoreRequestLimits = { requestTimeoutMs: 30_000, retryTimeoutMs: 120_000 };

/** A Job may have hours of work to lose, so it outlasts an outage of five minutes (ADR 0111). */
export const TRANSFER_JOB_STORE_LIMITS: StoreRequestLimits = {
  ...DEFAULT_STORE_LIMITS,
  outageTimeoutMs: 360_000,
};

/** A connection slower than 2 Mbit/s counts as broken. */
const MIN_BYTES_PER_MS = 256;
export const RETRY_BACKOFF = { initialMs: 500, maxMs: 10_000 };

/** Clock skew is included because the AWS SDK corrects its clock offset from the error response. */
const TRANSIENT_CATEGORIES: readonly StoreErrorCategory[] = [
  "no response",
  "no host",
  "busy",
  "clock",
  "proxy unreachable",
  "proxy upstream",
];

const LOGIN_CATEGORIES: readonly StoreErrorCategory[] = ["credentials", "proxy login"];

export interface SdkAbortOptions {
  readonly abortSignal: AbortSignal;
}

/**
 * Applies timeouts and retries to one store's requests. The SDKs' own retries are disabled, because their
 * timeouts are missing or inconsistent.
 */
export class StoreRequestRunner {
  constructor(
    private readonly limits: StoreRequestLimits,
    private readonly classifyError: (error: unknown) => StoreErrorCategory,
    private readonly session: StoreSession,
  ) {}

  /** Sends a request with retries. `bytes` is the size of its payload. @throws the last error */
  send<T>(request: (abortOptions: SdkAbortOptions) => Promise<T>, bytes = 0): Promise<T> {
    return this.retry(() => this.sendOnce(request, bytes));
  }

  /** Calls `attempt` with 1, 2, … until it succeeds, fails permanently or runs out of time. */
  retry<T>(attempt: (number: number) => Promise<T>): Promise<T> {
    return this.repeat(attempt).finally(() => this.limits.onWait?.(undefined));
  }

  private async repeat<T>(attempt: (number: number) => Promise<T>): Promise<T> {
    const { session, limits } = this;
    const outageMs = session.hasSucceeded ? limits.outageTimeoutMs : undefined;
    const retried = [...TRANSIENT_CATEGORIES, ...(outageMs === undefined ? [] : LOGIN_CATEGORIES)];
    const end = performance.now() + (outageMs ?? limits.retryTimeoutMs);
    for (let number = 1; ; number++) {
      const { credentials } = session;
      try {
        const result = await attempt(number);
        session.hasSucceeded = true;
        session.hasOutageTimedOut = false;
        return result;
      } catch (error) {
        const category = this.classifyError(error);
        // Stores report expired credentials under many codes, so a changed Secret is tried after any failure.
        if (category !== "no object") await session.rereadCredentials();
        if (session.credentials !== credentials) continue;
        if (!retried.includes(category)) throw error;
        const pauseMs = computeBackoffMs(RETRY_BACKOFF, number - 1);
        // A first attempt is repeated even after the deadline, because a single dead connection with a large
        // payload can use up the whole time.
        if (session.hasOutageTimedOut || (number > 1 && performance.now() + pauseMs > end)) {
          session.hasOutageTimedOut = outageMs !== undefined;
          throw error;
        }
        limits.onWait?.(category);
        await new Promise((resolve) => setTimeout(resolve, pauseMs));
      }
    }
  }

  /** Sends a request once, with a timeout that does not cover a streamed response body. */
  async sendOnce<T>(request: (abortOptions: SdkAbortOptions) => Promise<T>, bytes = 0): Promise<T> {
    const ms = Math.round(this.limits.requestTimeoutMs + bytes / MIN_BYTES_PER_MS);
    const limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), ms);
    try {
      return await request({ abortSignal: limit.signal });
    } catch (error) {
      throw limit.signal.aborted ? createStoreTimeoutError(ms) : error;
    } finally {
      clearTimeout(timer);
    }
  }
}

export const createStoreTimeoutError = (ms: number): Error =>
  Object.assign(new Error(`no response for ${Math.round(ms / 1000)} s`), { code: "ETIMEDOUT" });
