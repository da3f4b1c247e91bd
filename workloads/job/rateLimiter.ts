/** Limits the throughput of a stream. */
import { setTimeout as sleep } from "node:timers/promises";
import type { JobProgressTracker } from "./progress";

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

/** Passes a stream on at the permitted rate, and counts its bytes if `progress` is given. */
export async function* throttleStream(
  source: AsyncIterable<Buffer>,
  throttle: ByteRateLimiter,
  progress?: JobProgressTracker,
): AsyncGenerator<Buffer> {
  for await (const chunk of source) {
    await throttle(chunk.length);
    progress?.addBytes(chunk.length);
    yield chunk;
  }
}
