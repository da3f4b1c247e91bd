/** Limits the throughput of a stream. */
import { setTimeout as sleep } from "node:timers/promises";

/**
 * Resolves when this many more bytes may be sent. The limit is an average, but a pause earns at most one
 * second of credit, because a longer burst would slow down other workloads.
 */
export type ByteRateLimiter = (bytes: number) => Promise<void>;

const MAX_BURST_MS = 1_000;

/** @param bytesPerSecond the limit, or undefined for no limit */
export function createByteRateLimiter(
  bytesPerSecond: number | undefined,
  signal?: AbortSignal,
): ByteRateLimiter {
  if (bytesPerSecond === undefined) return () => Promise.resolve();
  let freeAt = performance.now();
  return async (bytes) => {
    const now = performance.now();
    freeAt = Math.max(freeAt, now - MAX_BURST_MS) + (bytes / bytesPerSecond) * 1_000;
    if (freeAt > now) await sleep(freeAt - now, undefined, { signal });
  };
}
