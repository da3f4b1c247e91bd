/**
 * Writes a slice through whichever member reaches the API server first, because clients are waiting.
 * Concurrent writers are harmless, since only one conditional write (conditionalWrite.ts) succeeds.
 */
import { computeBackoffMs } from "../../lib/backoff";
import { sleep } from "../sleep";
import type { PublishOutcome } from "./conditionalWrite";

export interface WriteOptions {
  /** Writes directly. */
  readonly own: () => Promise<PublishOutcome>;
  /**
   * Sends the request to all peers concurrently, so that a dead one causes no delay. The promises may reject.
   */
  readonly others: () => readonly Promise<PublishOutcome>[];
  /** Returns false once the write is no longer needed. */
  readonly isWanted: () => boolean;
}

/** How long the direct write may take before the peers are used. */
const OWN_WRITE_MS = 500;
const AGAIN_MS = { initialMs: 100, maxMs: 500 };

/**
 * Returns the first outcome from the API server, or "unreachable" if no member reached it. Peers are
 * contacted once, when the direct write fails or is slow. While a peer's response is pending, the direct
 * write is retried, one attempt at a time.
 */
export async function writeWithPeers({ own, others, isWanted }: WriteOptions): Promise<PublishOutcome> {
  const first = own();
  const early = await Promise.race([first, sleep(OWN_WRITE_MS)]);
  if (early !== undefined && early.result !== "unreachable") return early;
  let isAwaited = true;
  const end = (): void => void (isAwaited = false);
  const theirs = Promise.any(others().map(reached));
  theirs.then(end, end);
  const goesOn = (): boolean => isAwaited && isWanted();
  const again = async (): Promise<PublishOutcome> => {
    let outcome = await first;
    for (let retries = 0; outcome.result === "unreachable" && goesOn(); retries += 1) {
      await sleep(computeBackoffMs(AGAIN_MS, retries));
      if (goesOn()) outcome = await own();
    }
    return outcome;
  };
  const ours = again();
  return Promise.any([reached(ours), theirs]).catch(() => ours);
}

async function reached(answer: Promise<PublishOutcome>): Promise<PublishOutcome> {
  const outcome = await answer;
  if (outcome.result === "unreachable") throw new Error(outcome.reason);
  return outcome;
}
