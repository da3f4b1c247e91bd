/** Limits objects from other namespaces to the access that the cluster grants (api/mysql/guests.ts). */
import { tooMuch, type Favour } from "../../api/mysql/guests";
import type { ApiObject, ClusterRef } from "../../api/kinds/object";
import type { Rule } from "./admission";
import type { ClusterFacts } from "./cluster";

/**
 * `isApplied` reports whether a stored object has already taken effect. Such an object keeps access that
 * predates this rule: admission rejects additions, and the controller continues to reconcile it.
 */
export function validateGuest<T extends ApiObject<string, ClusterRef>, F extends ClusterFacts>(
  favoursOf: (object: T) => readonly Favour[],
  stands: (object: T) => boolean = () => false,
): Rule<T, F> {
  return ({ next, previous, facts }) => {
    const isStored = next.metadata.resourceVersion !== undefined;
    if (previous === undefined && isStored && stands(next)) return [];
    return tooMuch(next, favoursOf(next), {
      cluster: facts.cluster,
      ...(previous && { had: favoursOf(previous) }),
      isNew: previous === undefined,
    });
  };
}
