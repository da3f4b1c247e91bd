/** Decides which namespaces may refer to a cluster. Admission and the controller share these errors. Pure. */
import { accessDenial, type Target } from "./access";
import { clusterNamespaceOf, type ApiObject, type ClusterRef } from "./object";
import { refuse, type Problem } from "./problem";

export type Admitting = Target;

/** Returns the other namespaces that may refer to the cluster, which can include NAMESPACE_WILDCARD. */
export const admittedBy = ({ spec = {} }: Pick<Admitting, "spec">): readonly string[] => [
  ...(spec.allowedNamespaces ?? []),
  ...(spec.trustedNamespaces ?? []),
];

/** Whether objects in the namespace may name the cluster at all. Anything more needs its own action (access.ts). */
export const admits = (cluster: Admitting, namespace: string): boolean =>
  accessDenial({ metadata: { namespace } }, "reference", cluster) === undefined;

/**
 * Returns an error if the object refers to a cluster that does not allow the object's namespace.
 * @param cluster null if the cluster does not exist, undefined if it could not be read
 */
export function notAdmitted(
  object: ApiObject<string, ClusterRef>,
  cluster: Admitting | null | undefined,
): Problem | undefined {
  const own = object.metadata.namespace;
  const namespace = clusterNamespaceOf(object);
  if (namespace === own || (cluster && admits(cluster, own))) return undefined;
  const name = `${namespace}/${object.spec.cluster}`;
  const problem = (what: string, remedy: string): Problem =>
    refuse(["spec", "clusterNamespace"], what, { remedy });
  if (cluster)
    return problem(
      `${name} does not allow namespace ${own}`,
      `Add ${own} to spec.allowedNamespaces of ${name}.`,
    );
  return cluster === null
    ? problem(`cluster ${name} does not exist`, `Create it first, with ${own} in spec.allowedNamespaces.`)
    : problem(`could not read cluster ${name} to check whether it allows namespace ${own}`, "Try again.");
}
