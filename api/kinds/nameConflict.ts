/** The message for an object that has a name a cluster needs, but does not belong to that cluster. Pure. */
import { LABEL } from "./labels";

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
