/** Determines from a pod's status why it is not running. */
import type { V1Pod } from "@kubernetes/client-node";
import type { Pod } from "../../../../lib/kube/objects";

export interface PodProblem {
  /** A Stalled reason (Unschedulable, ImagePull or SecretIncomplete), or else the reason from Kubernetes. */
  readonly reason: string;
  readonly message: string;
  /** The container that fails to start. Absent if the pod has not been scheduled. */
  readonly container?: string;
}

/** A running scheduler marks even an unschedulable pod within seconds. */
export const SCHEDULER_TIMEOUT_MS = 30_000;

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

/** A pod that names a nonexistent scheduler stays Pending, with no condition and no event. */
export function findAbsentScheduler({ metadata, spec, status }: Pod, now: Date): PodProblem | undefined {
  const { nodeName, schedulerName = "default-scheduler" } = spec ?? {};
  const isIgnored =
    status?.phase === "Pending" && nodeName === undefined && schedulerName !== "default-scheduler";
  const isOverdue = now.getTime() - Date.parse(metadata.creationTimestamp ?? "") > SCHEDULER_TIMEOUT_MS;
  if (!isIgnored || !isOverdue) return undefined;
  return {
    reason: "Unschedulable",
    message: `scheduler ${schedulerName} has not scheduled the pod. Check pod.schedulerName.`,
  };
}
