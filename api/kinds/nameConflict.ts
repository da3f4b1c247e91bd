/** Recognises and describes an object that has a name a cluster needs, but does not belong to that cluster. Pure. */
import { LABEL } from "./labels";
import type { KubernetesMetadata } from "./metadata";

/**
 * An object that has lost its label but is still owned by the same MySQLCluster would be garbage-collected with it,
 * so it belongs to the cluster too.
 */
export function belongsToCluster(
  { labels, ownerReferences = [] }: Pick<KubernetesMetadata, "labels" | "ownerReferences">,
  cluster: { readonly name: string | undefined; readonly uid?: string | undefined },
): boolean {
  const label = labels?.[LABEL.cluster];
  const isControlled = ownerReferences.some(
    ({ controller, uid }) => controller && uid && uid === cluster.uid,
  );
  return label === cluster.name || (label === undefined && isControlled);
}

/**
 * @param object the object's kind and name
 * @param owner the cluster that the object's label names, if any
 */
export function describeNameConflict(object: string, owner: string | undefined, cluster: string): string {
  if (owner !== undefined)
    return `${object} belongs to cluster ${owner} and was not modified. Use a different name for one of the two clusters.`;
  const problem = `${object} is not managed by Porpoise (it has no label ${LABEL.cluster}: ${cluster}) and was not modified.`;
  return `${problem} Delete it, or add the label to let Porpoise overwrite it and delete it with the cluster.`;
}
