/** Limits objects from other namespaces to the access that the cluster grants (api/mysql/crossNamespacePolicy.ts). */
import { checkCrossNamespaceRequests, type PrivilegedRequest } from "../../api/mysql/crossNamespacePolicy";
import type { PorpoiseResource, ClusterRef } from "../../api/kinds/object";
import type { AdmissionRule } from "./admission";
import type { ReferencedClusterFacts } from "./cluster";

/**
 * `isApplied` reports whether a stored object has already taken effect. Such an object keeps access that
 * predates this rule: admission rejects additions, and the controller continues to reconcile it.
 */
export function createCrossNamespaceRule<
  T extends PorpoiseResource<string, ClusterRef>,
  F extends ReferencedClusterFacts,
>(
  listRequests: (object: T) => readonly PrivilegedRequest[],
  isApplied: (object: T) => boolean = () => false,
): AdmissionRule<T, F> {
  return ({ next, previous, facts }) => {
    const isStored = next.metadata.resourceVersion !== undefined;
    if (previous === undefined && isStored && isApplied(next)) return [];
    return checkCrossNamespaceRequests(next, listRequests(next), {
      cluster: facts.cluster,
      ...(previous && { previousRequests: listRequests(previous) }),
      isNew: previous === undefined,
    });
  };
}
