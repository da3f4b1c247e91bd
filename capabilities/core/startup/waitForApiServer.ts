/**
 * Pepr requests its store only once, at construction. Without a response, the process never serves a webhook
 * or opens a watch (pepr.md, HTTPS server). Pepr is therefore constructed only after the API server has given
 * a response, even an error.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { isApiServerUnavailable } from "../../../lib/kube/errors";
import { PEPR_MODULE_NAME, OPERATOR_NAMESPACE } from "../../../api/kinds/installationNames";
import type { KubeClient } from "../../../lib/kube/port";

const POLL_MS = 1_000;

/** The object that Pepr will request. */
const STORE = {
  apiVersion: "pepr.dev/v1",
  kind: "PeprStore",
  namespace: OPERATOR_NAMESPACE,
  name: `${PEPR_MODULE_NAME}-store`,
} as const;

/** Waits indefinitely. `onWaiting` is called once, if the first attempt fails. */
export async function waitForApiServer(
  kube: Pick<KubeClient, "get">,
  onWaiting: (error: unknown) => void,
  pause: (ms: number) => Promise<void> = sleep,
): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      await kube.get(STORE);
      return;
    } catch (error) {
      if (!isApiServerUnavailable(error)) return;
      if (tries === 1) onWaiting(error);
    }
    await pause(POLL_MS);
  }
}
