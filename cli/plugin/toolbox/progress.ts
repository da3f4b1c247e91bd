/** Reports the startup progress of a toolbox pod. */
import type { Pod } from "../../../kube/objects";
import { bad, goesOn, good, said, type Progress } from "../acts/progress";

/** Kubernetes retries these errors indefinitely without success. */
const HOPELESS = /^(InvalidImageName|ErrImageNeverPull|CreateContainerConfigError)$/;

export function toolboxProgress({ status = {} }: Pod): Progress {
  const { phase = "Pending", conditions = [], containerStatuses: [container] = [] } = status;
  if (conditions.some((one) => one.type === "Ready" && one.status === "True")) return good("ready");
  const { running, waiting, terminated } = container?.state ?? {};
  if (running) return goesOn("Setting up the tools");
  if (phase === "Pending") return startOf(said(status, "PodScheduled"), waiting);
  return bad(`the toolbox pod exited: ${terminated?.message ?? status.message ?? phase}`);
}

type Waiting = { readonly reason?: string; readonly message?: string };

const startOf = (unscheduled: string | undefined, { reason = "", message }: Waiting = {}): Progress =>
  HOPELESS.test(reason)
    ? bad(`${reason}: ${message}`)
    : goesOn("Starting the toolbox pod", unscheduled, reason, message);
