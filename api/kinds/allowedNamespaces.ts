/** Decides which namespaces may refer to a cluster. Admission and the controller share these errors. Pure. */
import { findAccessDenial, type AccessTarget } from "./access";
import { getClusterNamespace, type PorpoiseResource, type ClusterRef } from "./object";
import { rejectField, type ValidationProblem } from "./problem";

export { listAllowedNamespaces } from "./listedNamespaces";

export type NamespaceRestrictedObject = AccessTarget;

/** Whether objects in the namespace may name the cluster at all. Anything more needs its own action (access.ts). */
export const allowsNamespace = (cluster: NamespaceRestrictedObject, namespace: string): boolean =>
  findAccessDenial({ metadata: { namespace } }, "reference", cluster) === undefined;

/**
 * Returns an error if the object refers to a cluster that does not allow the object's namespace.
 * @param cluster null if the cluster does not exist, undefined if it could not be read
 */
export function checkClusterNamespaceAccess(
  object: PorpoiseResource<string, ClusterRef>,
  cluster: NamespaceRestrictedObject | null | undefined,
): ValidationProblem | undefined {
  const ownNamespace = object.metadata.namespace;
  const namespace = getClusterNamespace(object);
  if (namespace === ownNamespace || (cluster && allowsNamespace(cluster, ownNamespace))) return undefined;
  const name = `${namespace}/${object.spec.cluster}`;
  const problem = (message: string, remedy: string): ValidationProblem =>
    rejectField(["spec", "clusterNamespace"], message, { remedy });
  if (cluster)
    return problem(
      `${name} does not allow namespace ${ownNamespace}`,
      `Add ${ownNamespace} to spec.allowedNamespaces of ${name}.`,
    );
  return cluster === null
    ? problem(
        `cluster ${name} does not exist`,
        `Create it first, with ${ownNamespace} in spec.allowedNamespaces.`,
      )
    : problem(
        `could not read cluster ${name} to check whether it allows namespace ${ownNamespace}`,
        "Try again.",
      );
}
