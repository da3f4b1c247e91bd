/** Records a member's Kubernetes events in the background. */
import { randomBytes } from "node:crypto";
import { computeBackoffMs } from "../../../utils/backoff";
import { getErrorMessage } from "../../../utils/errorMessage";
import type { AgentLogger } from "../../runtime/log";
import { sleep } from "../../runtime/sleep";
import type { KubernetesEventText } from "../../topology/dependencies";
import type { EndpointPublishTarget } from "./target";

const MAX_ATTEMPTS = 8;
/**
 * Most events occur while clients are waiting to write. On a small machine, the API server would compete with
 * them for CPU.
 */
const INITIAL_DELAY_MS = 400;

/** Retries while `shouldRetry` returns true. Never rejects. */
export async function recordEventWithRetries(
  event: KubernetesEventText,
  { target, log }: { readonly target: EndpointPublishTarget; readonly log: AgentLogger },
  shouldRetry: () => boolean,
): Promise<void> {
  const id = randomBytes(8).toString("hex");
  if (target.proxySyncMs > 0) await sleep(INITIAL_DELAY_MS);
  for (let tries = 1; tries <= MAX_ATTEMPTS && shouldRetry(); tries += 1) {
    try {
      return await target.recordEvent(event, id);
    } catch (error) {
      log.debug({ tries, reason: getErrorMessage(error) }, `failed to record event ${event.reason}`);
      await sleep(computeBackoffMs({ initialMs: 500, maxMs: 64_000 }, tries - 1));
    }
  }
}
