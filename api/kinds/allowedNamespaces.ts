/**
 * Whose objects may name a cluster, and what the others are told: by admission, and by the controller. Pure.
 */
import { accessDenial, type Target } from "./access";
import { clusterNamespaceOf, type ApiObject, type ClusterRef } from "./object";
import { refuse, type Problem } from "./problem";

export type Admitting = Target;

/** All other namespaces that may name the cluster, ALL among them where it stands there. */
export const admittedBy = ({ spec = {} }: Pick<Admitting, "spec">): readonly string[] => [
  ...(spec.allowedNamespaces ?? []),
  ...(spec.trustedNamespaces ?? []),
];

/** Whether objects in the namespace may name the cluster at all. Anything more needs its own action (access.ts). */
export const admits = (cluster: Admitting, namespace: string): boolean =>
  accessDenial({ metadata: { namespace } }, "reference", cluster) === undefined;

/**
 * What is wrong with an object about a cluster of another namespace; undefined where that admits it.
 * `cluster`: null = there is none, undefined = nobody could tell.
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
  if (cluster) return problem(`${name} does not admit ${own}`, "Add it to its allowedNamespaces.");
  return cluster === null
    ? problem(`cluster ${name} does not exist`, `Make it first, with ${own} in its allowedNamespaces.`)
    : problem(`cluster ${name} cannot be read now, so nobody knows whether it admits ${own}`, "Try again.");
}
