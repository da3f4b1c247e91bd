/** Records a member's Kubernetes events in the background. */
import { randomBytes } from "node:crypto";
import { computeBackoffMs } from "../../lib/backoff";
import { errorText } from "../../api/kinds/errorText";
import type { Log } from "../log";
import { sleep } from "../sleep";
import type { EventText } from "../topology/surroundings";
import type { PublishTarget } from "./target";

const TRIES_MAX = 8;
/**
 * Most events occur while clients are waiting to write. On a small machine, the API server would compete with
 * them for CPU.
 */
const SETTLE_MS = 400;

/** Retries while `shouldRetry` returns true. Never rejects. */
export async function recordEvent(
  event: EventText,
  { target, log }: { readonly target: PublishTarget; readonly log: Log },
  isWanted: () => boolean,
): Promise<void> {
  const id = randomBytes(8).toString("hex");
  if (target.syncMs > 0) await sleep(SETTLE_MS);
  for (let tries = 1; tries <= TRIES_MAX && isWanted(); tries += 1) {
    try {
      return await target.recordEvent(event, id);
    } catch (error) {
      log.debug({ tries, reason: errorText(error) }, `failed to record event ${event.reason}`);
      await sleep(computeBackoffMs({ initialMs: 500, maxMs: 64_000 }, tries - 1));
    }
  }
}
