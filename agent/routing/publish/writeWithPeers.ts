/**
 * Writes a slice through whichever member reaches the API server first, because clients are waiting.
 * Concurrent writers are harmless, since only one conditional write (conditionalWrite.ts) succeeds.
 */
import { computeBackoffMs } from "../../../utils/backoff";
import { sleep } from "../../runtime/sleep";
import type { EndpointPublishOutcome } from "./conditionalWrite";

export interface PeerAssistedWriteOptions {
  readonly writeDirectly: () => Promise<EndpointPublishOutcome>;
  /**
   * Sends the request to all peers concurrently, so that a dead one causes no delay. The promises may reject.
   */
  readonly writeViaPeers: () => readonly Promise<EndpointPublishOutcome>[];
  readonly isStillNeeded: () => boolean;
}

const PEER_FALLBACK_DELAY_MS = 500;
const RETRY_BACKOFF = { initialMs: 100, maxMs: 500 };

/**
 * Returns the first outcome from the API server, or "unreachable" if no member reached it. Peers are
 * contacted once, when the direct write fails or is slow. While a peer's response is pending, the direct
 * write is retried, one attempt at a time.
 */
export async function writeSliceWithPeerFallback({
  writeDirectly,
  writeViaPeers,
  isStillNeeded,
}: PeerAssistedWriteOptions): Promise<EndpointPublishOutcome> {
  const first = writeDirectly();
  const early = await Promise.race([first, sleep(PEER_FALLBACK_DELAY_MS)]);
  if (early !== undefined && early.result !== "unreachable") return early;
  let isAwaited = true;
  const end = (): void => void (isAwaited = false);
  const peerWrite = Promise.any(writeViaPeers().map(rejectIfUnreachable));
  peerWrite.then(end, end);
  const shouldRetry = (): boolean => isAwaited && isStillNeeded();
  const retryDirectWrite = async (): Promise<EndpointPublishOutcome> => {
    let outcome = await first;
    for (let retries = 0; outcome.result === "unreachable" && shouldRetry(); retries += 1) {
      await sleep(computeBackoffMs(RETRY_BACKOFF, retries));
      if (shouldRetry()) outcome = await writeDirectly();
    }
    return outcome;
  };
  const directWrite = retryDirectWrite();
  return Promise.any([rejectIfUnreachable(directWrite), peerWrite]).catch(() => directWrite);
}

async function rejectIfUnreachable(write: Promise<EndpointPublishOutcome>): Promise<EndpointPublishOutcome> {
  const outcome = await write;
  if (outcome.result === "unreachable") throw new Error(outcome.reason);
  return outcome;
}
