/** Reads and deletes a named object that a reconciler manages for its cluster. */
import { LABEL } from "../../api/kinds/labels";
import { refOf, type KubeObject, type Ref } from "../../kube/objects";
import type { Context } from "./context";

type OwnObjectRef = Omit<Ref, "namespace">;

/** Uses a list, which the cache can serve even if the object does not exist. */
export async function readOwn<T extends KubeObject>(
  { kube, name: cluster, namespace }: Pick<Context, "kube" | "name" | "namespace">,
  { apiVersion, kind, name }: OwnObjectRef,
): Promise<T | undefined> {
  const labels = { [LABEL.cluster]: cluster };
  const own = await kube.list<T>({ apiVersion, kind, namespace, labels });
  const found = own.find(({ metadata }) => metadata.name === name);
  return found && { ...found, apiVersion, kind };
}

/** The object's dependents are deleted too. */
export async function removeOwn(context: Context, named: OwnObjectRef): Promise<void> {
  const own = await readOwn(context, named);
  if (!own) return;
  await context.kube.delete(refOf(own), own.metadata.uid);
  // If the object is requested again right away, it must still be applied.
  context.applier.forget(own);
}
