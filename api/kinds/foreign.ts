/** The message for an object that has a name a cluster needs, but does not belong to that cluster. Pure. */
import { LABEL } from "./labels";

/**
 * @param object the object's kind and name
 * @param owner the cluster that the object's label names, if any
 */
export function notOursText(object: string, owner: string | undefined, cluster: string): string {
  if (owner !== undefined)
    return `${object} belongs to cluster ${owner}: left alone. One of the two needs another name.`;
  const what = `${object} is not ours (no label ${LABEL.cluster}: ${cluster}): left alone.`;
  return `${what} Delete it; or label it so, then it is overwritten and goes with the cluster.`;
}
