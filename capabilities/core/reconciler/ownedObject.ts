/** Reads and deletes a named object that a reconciler manages for its cluster. */
import { LABEL } from "../../../api/kinds/labels";
import { toObjectRef, type KubeObject, type KubeObjectRef } from "../../../lib/kube/objects";
import type { ReconcileContext } from "./context";

type OwnedObjectRef = Omit<KubeObjectRef, "namespace">;

/** Uses a list, which the cache can serve even if the object does not exist. */
export async function readOwnedObject<T extends KubeObject>(
  { kube, name: cluster, namespace }: Pick<ReconcileContext, "kube" | "name" | "namespace">,
  { apiVersion, kind, name }: OwnedObjectRef,
): Promise<T | undefined> {
  const labels = { [LABEL.cluster]: cluster };
  const owned = await kube.list<T>({ apiVersion, kind, namespace, labels });
  const found = owned.find(({ metadata }) => metadata.name === name);
  return found && { ...found, apiVersion, kind };
}

/** The object's dependents are deleted too. */
export async function deleteOwnedObject(context: ReconcileContext, ref: OwnedObjectRef): Promise<void> {
  const owned = await readOwnedObject(context, ref);
  if (!owned) return;
  await context.kube.delete(toObjectRef(owned), owned.metadata.uid);
  // If the object is requested again right away, it must still be applied.
  context.applier.forget(owned);
}
