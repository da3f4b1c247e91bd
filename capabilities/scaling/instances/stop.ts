/** Implements `spec.stopped`, in the order that lifecycle/stopOrder.ts decides. The volumes are kept. */
import type { ReconcileContext } from "../../core/reconciler/context";
import { deleteClusterEndpointSlices } from "../../core/cluster/lifecycle/teardown";
import { describeDisruptionWait } from "../../core/reconciler/disruption";
import type { ObservedClusterState } from "../../core/reconciler/observed";
import { decideNextStopStep, buildStopRequest } from "../../core/cluster/lifecycle/stopOrder";
import { getStatefulSetRef } from "../../core/cluster/objects";

export async function reconcileClusterStop(
  context: ReconcileContext,
): Promise<Partial<ObservedClusterState>> {
  const { observed, cluster, now, kube, namespace, applier, disruption } = context;
  const { instances } = observed;
  if (!instances) return {};
  const step = decideNextStopStep(instances, buildStopRequest(cluster, now));
  if (step.do === "nothing") {
    // Other pods will soon reuse the published addresses.
    if (cluster.status?.phase !== "Stopped") await deleteClusterEndpointSlices(kube, cluster);
    return { stop: {} };
  }
  if (step.do === "wait") return { stop: { waitsFor: step.waitsFor } };
  const earlier = describeDisruptionWait(disruption);
  if (earlier !== undefined) return { stop: { waitsFor: earlier } };
  for (const name of step.instances) {
    const ref = getStatefulSetRef(namespace, name);
    await kube.patch(ref, { spec: { replicas: 0 } });
    // If the cluster is started again right away, the identical StatefulSet must still be applied.
    applier.forget({ ...ref, metadata: { name, namespace } });
  }
  return { stop: { waitsFor: step.waitsFor } };
}
