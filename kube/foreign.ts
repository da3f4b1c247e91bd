/**
 * Object ownership. An object belongs to a cluster if it has the cluster's label. Any other object with a
 * name that the cluster needs is foreign: for example a pre-existing Service, an ingress's certificate, or an
 * object of cluster shop-primary next to cluster shop. A foreign object is never written, adopted or deleted,
 * and the Stalled condition reports it. The controller checks everything that it applies with
 * findForeignObject (apply.ts, tls/), and uses deleteIfOwnedByCluster whenever it deletes by name alone.
 *
 * Two kinds of unlabelled object also belong to the cluster: a certificate signed by its CA (tls/), and the
 * data volume of a pod of one of its StatefulSets (instances/retire.ts, operations/).
 */
import { LABEL } from "../api/kinds/labels";
import { VOTERS, type GroupName } from "../api/kinds/members";
import { notOursText } from "../api/kinds/foreign";
import { describeRef, refOf, type KubeObject, type Ref } from "./objects";
import type { Kube } from "./port";

/**
 * The pods that depend on an object, such as their configuration, certificates, permissions or Service. The
 * reconciler that applies the object declares this.
 */
export type Dependents = "every pod" | "no pod" | { readonly group: GroupName };

/** An object that has a name which the cluster needs, but does not belong to the cluster. */
export interface ForeignObject {
  readonly ref: Ref;
  /** The other cluster that owns the object, if any. */
  readonly cluster?: string;
  /** The pods that would depend on the object. They are not created or restarted. */
  readonly dependents: Dependents;
}

export function includes(dependents: Dependents, group: GroupName): boolean {
  return typeof dependents === "string" ? dependents === "every pod" : dependents.group === group;
}

/**
 * Returns the stored object as foreign unless it belongs to the same cluster. An object that has lost its
 * label but is still owned by the same MySQLCluster would be garbage-collected with it, so it is not foreign
 * and gets its label back.
 */
export function foreignObjectAt(
  stored: KubeObject | undefined,
  wanted: Pick<KubeObject, "metadata">,
  dependents: Dependents,
): ForeignObject | undefined {
  if (stored === undefined) return undefined;
  const [owner, ours] = [stored, wanted].map(({ metadata }) => metadata.labels?.[LABEL.cluster]);
  if (owner === ours || (owner === undefined && isOwnedAlike(stored, wanted))) return undefined;
  return { ref: refOf(stored), ...(owner !== undefined && { cluster: owner }), dependents };
}

function isOwnedAlike(stored: KubeObject, wanted: Pick<KubeObject, "metadata">): boolean {
  const uids = (wanted.metadata.ownerReferences ?? []).map(({ uid }) => uid).filter((uid) => uid !== "");
  return (stored.metadata.ownerReferences ?? []).some(
    ({ controller, uid }) => controller === true && uids.includes(uid),
  );
}

/** True if a foreign object prevents this group's pods from being created or restarted. */
export function arePodsBlocked(foreign: readonly ForeignObject[] | undefined, group: GroupName): boolean {
  return foreign?.some(({ dependents }) => includes(dependents, group)) ?? false;
}

/**
 * Returns the Stalled message with each object's owner and the remedy, or undefined if there are no foreign
 * objects.
 */
export function foreignObjectsText(
  foreign: readonly ForeignObject[] | undefined,
  c: string,
): string | undefined {
  if (foreign === undefined || foreign.length === 0) return undefined;
  const each = foreign.map(({ ref, cluster }) => notOursText(describeRef(ref), cluster, c));
  const isBlocked = arePodsBlocked(foreign, VOTERS);
  return [...each, ...(isBlocked ? ["No pods are created or restarted until this is resolved."] : [])].join(
    " ",
  );
}

/**
 * Deletes the object only if it has the cluster's label. The UID precondition protects a replacement that is
 * created after the check.
 */
export async function deleteOwn(kube: Pick<Kube, "get" | "delete">, ref: Ref, c: string): Promise<void> {
  const stored = await kube.get<KubeObject>(ref);
  if (stored?.metadata.labels?.[LABEL.cluster] === c) await kube.delete(ref, stored.metadata.uid);
}
