/**
 * Lets a reconcile skip a cleanup for which the watch cache shows nothing to delete (ADR 0073). A stale cache
 * only postpones the cleanup, because the missing watch event starts another reconcile. Never use a hint to
 * decide that something may be deleted, or that an earlier step of a cleanup is complete.
 */
import { LABEL } from "../../../api/kinds/labels";
import type { KubeObject, KubeObjectRef } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import type { ReconcileContext } from "./context";

type HintContext = Pick<ReconcileContext, "cache" | "name" | "namespace">;

/** Returns false only if the watches are open and have seen no matching object of this cluster. */
export function mayOwnAny(
  { cache, name, namespace }: HintContext,
  { apiVersion, kind, labels }: Pick<KubeListQuery, "apiVersion" | "kind" | "labels">,
  matches: (object: KubeObject) => boolean = () => true,
): boolean {
  if (!cache?.isNamespaceSynced(namespace)) return true;
  const query = { apiVersion, kind, namespace, labels: { ...labels, [LABEL.cluster]: name } };
  return cache.list(query)?.some(matches) ?? true;
}

export const mayOwnObject = (context: HintContext, ref: Omit<KubeObjectRef, "namespace">): boolean =>
  mayOwnAny(context, ref, ({ metadata }) => metadata.name === ref.name);
