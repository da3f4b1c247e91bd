/** Stops and starts a cluster according to `spec.maintenance.hours`. */
import { ANNOTATION } from "../../../api/kinds/labels";
import { toObjectRef } from "../../../lib/kube/objects";
import { isStopRequested } from "../../core/cluster/cluster";
import type { ReconcileContext } from "../../core/reconciler/context";
import { describeDisruptionWait } from "../../core/reconciler/disruption";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { findScheduledStopBlocker } from "./stopBlockers";
import { decideOperatingHoursAction } from "./decide";

/** Runs after the reconcilers whose work can delay a stop. */
export async function reconcileScheduledStop(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { cluster, disruption, kube, now } = context;
  const { metadata, spec } = cluster;
  const step = decideOperatingHoursAction({
    hours: spec.maintenance?.hours,
    recordedState: metadata.annotations?.[ANNOTATION.scheduledState],
    isStopped: isStopRequested(cluster),
    blockingActivity: describeDisruptionWait(disruption) ?? findScheduledStopBlocker(context),
    now,
  });
  if (step.do === "nothing") return {};
  if (step.do === "wait") return { scheduledStop: { waitsFor: step.waitsFor } };
  // If the cluster is updated concurrently, this patch fails and the reconciliation is retried.
  const { resourceVersion } = metadata;
  const annotations = { [ANNOTATION.scheduledState]: step.state ?? null };
  const change = { metadata: { resourceVersion, annotations } };
  await kube.patch(
    toObjectRef(cluster),
    step.do === "write" ? { ...change, spec: { stopped: step.stopped } } : change,
  );
  return step.do === "recordState" && step.skipReason !== undefined
    ? { scheduledStop: { skipReason: step.skipReason } }
    : {};
}
