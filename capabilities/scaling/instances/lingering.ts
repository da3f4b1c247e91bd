/**
 * Shortens the termination of pods in which MySQL has exited but a sidecar ignores SIGTERM, as most shells
 * do. Kubernetes would otherwise wait for MySQL's whole grace period, leaving the cluster a member short and
 * delaying a rolling restart.
 */
import { toObjectRef, type Pod } from "../../../lib/kube/objects";
import type { ReconcileContext } from "../../core/reconciler/context";

/** Gives a sidecar, such as a log shipper, time to flush after MySQL has exited. */
const SIDECAR_EXIT_TIMEOUT_MS = 10_000;
/** A grace period of 0 would remove the pod object while its containers may still be running. */
const GRACE_SECONDS = 1;

export function isTerminationBlockedBySidecar({ metadata, status }: Pod, now: Date): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds <= GRACE_SECONDS) return false;
  const { containerStatuses = [] } = status ?? {};
  const ended = containerStatuses.find(({ name }) => name === "mysql")?.state?.terminated?.finishedAt;
  if (ended === undefined) return false;
  const isOver = now.getTime() - new Date(ended).getTime() >= SIDECAR_EXIT_TIMEOUT_MS;
  return isOver && containerStatuses.some(({ state }) => state?.running !== undefined);
}

export async function terminateLingeringPods(
  { kube, now }: Pick<ReconcileContext, "kube" | "now">,
  pods: readonly Pod[],
): Promise<void> {
  const lingering = pods.filter((pod) => isTerminationBlockedBySidecar(pod, now));
  await Promise.all(
    lingering.map((pod) => kube.delete(toObjectRef(pod), pod.metadata.uid, { graceSeconds: GRACE_SECONDS })),
  );
}
