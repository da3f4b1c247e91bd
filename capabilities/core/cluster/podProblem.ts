/** Determines from a pod's status why it is not running. */
import type { V1Pod } from "@kubernetes/client-node";

export interface PodProblem {
  /** A Stalled reason (Unschedulable, ImagePull or SecretIncomplete), or else the reason from Kubernetes. */
  readonly reason: string;
  readonly message: string;
  /** The container that fails to start. Absent if the pod has not been scheduled. */
  readonly container?: string;
}

const TRANSIENT_WAITING_REASONS = new Set(["ContainerCreating", "PodInitializing"]);

export function findPodProblem(pod: Pick<V1Pod, "status">): PodProblem | undefined {
  const { conditions = [], containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {};
  const scheduled = conditions.find(({ type }) => type === "PodScheduled");
  if (scheduled?.status === "False")
    return { reason: "Unschedulable", message: scheduled.message ?? "no suitable node is available" };
  const waiting = [...initContainerStatuses, ...containerStatuses]
    .map(({ name, state }) => ({ container: name, ...state?.waiting }))
    .find(({ reason }) => reason !== undefined && !TRANSIENT_WAITING_REASONS.has(reason));
  if (waiting?.reason === undefined) return undefined;
  const { container } = waiting;
  const message = waiting.message ?? waiting.reason;
  // An environment variable refers to a missing Secret or key.
  if (waiting.reason === "CreateContainerConfigError" && /\bsecret\b/i.test(message))
    return {
      reason: "SecretIncomplete",
      container,
      message: `${message}. The pod will start automatically once you add it.`,
    };
  const reason = /ImagePull|InvalidImageName|ErrImage/.test(waiting.reason) ? "ImagePull" : waiting.reason;
  return { reason, message, container };
}
