/**
 * Validation, the MySQL options and the instances reconciler all start from the cluster's StatefulSets. Within
 * one reconcile they share a response from the API server, until something may have written a StatefulSet.
 */
import type { KubeObject } from "../../../lib/kube/objects";
import type { KubeListQuery } from "../../../lib/kube/port";
import { overrideKubeMethods, overrideMethods } from "../../../lib/kube/wrap";
import type { ReconcileDependencies } from "./dependencies";

const isStatefulSet = ({ kind }: { readonly kind: string }): boolean => kind === "StatefulSet";

/** Returns the dependencies for a single reconcile. */
export function withSharedStatefulSetList(dependencies: ReconcileDependencies): ReconcileDependencies {
  const { kube, applier } = dependencies;
  const responses = new Map<string, readonly KubeObject[]>();
  let hasWritten = false;
  const noteWrite = <T extends { readonly kind: string }>(target: T): T => {
    hasWritten ||= isStatefulSet(target);
    return target;
  };
  return {
    ...dependencies,
    kube: overrideKubeMethods(kube, {
      list: async <T extends KubeObject>(query: KubeListQuery) => {
        if (hasWritten || !isStatefulSet(query) || query.trim) return kube.list<T>(query);
        const key = JSON.stringify(query);
        const sets = responses.get(key) ?? (await kube.list(query));
        responses.set(key, sets);
        return [...sets] as T[];
      },
      apply: (object) => kube.apply(noteWrite(object)),
      create: (object) => kube.create(noteWrite(object)),
      patch: (ref, change) => kube.patch(noteWrite(ref), change),
      delete: (ref, uid, options) => kube.delete(noteWrite(ref), uid, options),
      deleteAndOrphan: (ref, uid) => kube.deleteAndOrphan(noteWrite(ref), uid),
    }),
    applier: overrideMethods(applier, {
      applyAll: (objects, options) => applier.applyAll(objects.map(noteWrite), options),
    }),
  };
}
