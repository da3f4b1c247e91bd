/** Removes the fences of deleted instances, so that a later instance with the same name is not fenced. */
import { fencesOf, formatFences } from "../../api/kinds/fences";
import { ANNOTATION } from "../../api/kinds/labels";
import { refOf } from "../../kube/objects";
import type { Context } from "../run/context";

/** A concurrent write to the cluster causes a conflict, and the next reconcile retries. */
export async function forgetFences({ kube, cluster, observed }: Context): Promise<void> {
  const { instances } = observed;
  const fences = Object.entries(fencesOf(cluster));
  const left = fences.filter(([name]) => instances?.some((one) => one.name === name) !== false);
  if (left.length === fences.length) return;
  const { resourceVersion } = cluster.metadata;
  const annotations = { [ANNOTATION.fenced]: formatFences(Object.fromEntries(left)) };
  await kube.patch(refOf(cluster), { metadata: { resourceVersion, annotations } });
}
