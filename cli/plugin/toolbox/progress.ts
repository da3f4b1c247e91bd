import type { Pod } from "../../../lib/kube/objects";
import {
  buildFailedProgress,
  buildRunningProgress,
  buildSucceededProgress,
  getConditionMessage,
  type ActionProgress,
} from "../actions/progress";

/** Kubernetes retries these errors indefinitely without success. */
const PERMANENT_ERRORS = /^(InvalidImageName|ErrImageNeverPull|CreateContainerConfigError)$/;

export function getToolboxProgress({ status = {} }: Pod): ActionProgress {
  const { phase = "Pending", conditions = [], containerStatuses: [container] = [] } = status;
  if (conditions.some((one) => one.type === "Ready" && one.status === "True"))
    return buildSucceededProgress("ready");
  const { running, waiting, terminated } = container?.state ?? {};
  if (running) return buildRunningProgress("Setting up the tools");
  if (phase === "Pending") return getPendingProgress(getConditionMessage(status, "PodScheduled"), waiting);
  return buildFailedProgress(`the toolbox pod exited: ${terminated?.message ?? status.message ?? phase}`);
}

type Waiting = { readonly reason?: string; readonly message?: string };

const getPendingProgress = (
  unscheduled: string | undefined,
  { reason = "", message }: Waiting = {},
): ActionProgress =>
  PERMANENT_ERRORS.test(reason)
    ? buildFailedProgress(`${reason}: ${message}`)
    : buildRunningProgress("Starting the toolbox pod", unscheduled, reason, message);
