/** Limits objects from other namespaces to the access that the cluster grants (api/mysql/crossNamespacePolicy.ts). */
import { checkCrossNamespaceRequests, type PrivilegedRequest } from "../../api/mysql/crossNamespacePolicy";
import type { PorpoiseResource, ClusterRef } from "../../api/kinds/object";
import type { AdmissionRule } from "./admission";
import type { ReferencedClusterFacts } from "./cluster";

/**
 * `isApplied` reports whether a stored object has already taken effect. Its adoption is then complete, and no
 * longer needs a trusted namespace.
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
    const hasAdopted = previous === undefined && isStored && isApplied(next);
    const requests = listRequests(next).filter(({ action }) => !hasAdopted || action !== "adopt");
    return checkCrossNamespaceRequests(next, requests, {
      cluster: facts.cluster,
      ...(previous && { previousRequests: listRequests(previous) }),
      isNew: previous === undefined,
    });
  };
}
