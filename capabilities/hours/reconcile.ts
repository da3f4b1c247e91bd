/** Stops and starts a cluster according to `spec.maintenance.hours`. */
import { ANNOTATION } from "../../api/kinds/labels";
import { refOf } from "../../kube/objects";
import { isStopped } from "../cluster/cluster";
import type { Context } from "../run/context";
import { afterDisruption } from "../run/disruption";
import type { Observed } from "../run/observed";
import { busyWith } from "./busy";
import { decideHours } from "./decide";

/** Runs after the reconcilers whose work can delay a stop. */
export async function reconcileHours(context: Context): Promise<Partial<Observed>> {
  const { cluster, disruption, kube, now } = context;
  const { metadata, spec } = cluster;
  const step = decideHours({
    hours: spec.maintenance?.hours,
    noted: metadata.annotations?.[ANNOTATION.hours],
    isStopped: isStopped(cluster),
    busy: afterDisruption(disruption) ?? busyWith(context),
    now,
  });
  if (step.do === "nothing") return {};
  if (step.do === "wait") return { hours: { waitsFor: step.waitsFor } };
  // If the cluster is updated concurrently, this patch fails and the reconciliation is retried.
  const { resourceVersion } = metadata;
  const annotations = { [ANNOTATION.hours]: step.state ?? null };
  const change = { metadata: { resourceVersion, annotations } };
  await kube.patch(
    refOf(cluster),
    step.do === "write" ? { ...change, spec: { stopped: step.stopped } } : change,
  );
  return step.do === "note" && step.why !== undefined ? { hours: { givenUp: step.why } } : {};
}
