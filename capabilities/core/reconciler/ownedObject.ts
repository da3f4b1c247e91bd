/** Reads and deletes a named object that a reconciler manages for its cluster. */
import { LABEL } from "../../../api/kinds/labels";
import { toObjectRef, type KubeObject, type KubeObjectRef } from "../../../lib/kube/objects";
import type { ReconcileContext } from "./context";

type OwnObjectRef = Omit<KubeObjectRef, "namespace">;

/** Uses a list, which the cache can serve even if the object does not exist. */
export async function readOwnedObject<T extends KubeObject>(
  { kube, name: cluster, namespace }: Pick<ReconcileContext, "kube" | "name" | "namespace">,
  { apiVersion, kind, name }: OwnObjectRef,
): Promise<T | undefined> {
  const labels = { [LABEL.cluster]: cluster };
  const own = await kube.list<T>({ apiVersion, kind, namespace, labels });
  const found = own.find(({ metadata }) => metadata.name === name);
  return found && { ...found, apiVersion, kind };
}

/** The object's dependents are deleted too. */
export async function deleteOwnedObject(context: ReconcileContext, named: OwnObjectRef): Promise<void> {
  const own = await readOwnedObject(context, named);
  if (!own) return;
  await context.kube.delete(toObjectRef(own), own.metadata.uid);
  // If the object is requested again right away, it must still be applied.
  context.applier.forget(own);
}
