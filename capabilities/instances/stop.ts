/** Implements `spec.stopped`, in the order that cluster/stopOrder.ts decides. The volumes are kept. */
import type { Context } from "../run/context";
import type { Ref } from "../../kube/objects";
import { removeSlices } from "../cluster/teardown";
import { afterDisruption } from "../run/disruption";
import type { Observed } from "../run/observed";
import { decideStop, wordOf } from "../cluster/stopOrder";

export async function reconcileStop(context: Context): Promise<Partial<Observed>> {
  const { observed, cluster, now, kube, namespace, applier, disruption } = context;
  const { instances } = observed;
  if (!instances) return {};
  const step = decideStop(instances, wordOf(cluster, now));
  if (step.do === "nothing") {
    // Other pods will soon reuse the published addresses.
    if (cluster.status?.phase !== "Stopped") await removeSlices(kube, cluster);
    return { stop: {} };
  }
  if (step.do === "wait") return { stop: { waitsFor: step.waitsFor } };
  const earlier = afterDisruption(disruption);
  if (earlier !== undefined) return { stop: { waitsFor: earlier } };
  for (const name of step.instances) {
    const ref: Ref = { apiVersion: "apps/v1", kind: "StatefulSet", namespace, name };
    await kube.patch(ref, { spec: { replicas: 0 } });
    // If the cluster is started again right away, the identical StatefulSet must still be applied.
    applier.forget({ ...ref, metadata: { name, namespace } });
  }
  return { stop: { waitsFor: step.waitsFor } };
}
