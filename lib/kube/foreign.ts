/**
 * Object ownership. An object belongs to a cluster if it has the cluster's label. Any other object with a
 * name that the cluster needs is foreign: for example a pre-existing Service, an ingress's certificate, or an
 * object of cluster shop-primary next to cluster shop. A foreign object is never written, adopted or deleted,
 * and the Stalled condition reports it. The controller checks everything that it applies with
 * findForeignObject (apply.ts, tls/), and uses deleteIfOwnedByCluster whenever it deletes by name alone.
 *
 * Two kinds of unlabelled object also belong to the cluster: a certificate signed by its CA (tls/), and the
 * data volume of a pod of one of its StatefulSets (instances/scaleIn.ts, operations/).
 */
import { LABEL } from "../../api/kinds/labels";
import { INSTANCES_GROUP, type PodTemplateGroup } from "../../api/kinds/members";
import { belongsToCluster, describeNameConflict } from "../../api/kinds/nameConflict";
import { describeObjectRef, toObjectRef, type KubeObject, type KubeObjectRef } from "./objects";
import type { KubeClient } from "./port";

/**
 * The pods that depend on an object, such as their configuration, certificates, permissions or Service. The
 * reconciler that applies the object declares this.
 */
export type DependentPods = "every pod" | "no pod" | { readonly group: PodTemplateGroup };

/** An object that has a name which the cluster needs, but does not belong to the cluster. */
export interface ForeignObject {
  readonly ref: KubeObjectRef;
  /** The other cluster that owns the object, if any. */
  readonly cluster?: string;
  /** The pods that would depend on the object. They are not created or restarted. */
  readonly dependents: DependentPods;
}

export function isGroupAmongDependents(dependents: DependentPods, group: PodTemplateGroup): boolean {
  return typeof dependents === "string" ? dependents === "every pod" : dependents.group === group;
}

/** Returns the stored object as foreign unless it belongs to the same cluster as the desired one. */
export function findForeignObject(
  stored: KubeObject | undefined,
  desired: Pick<KubeObject, "metadata">,
  dependents: DependentPods,
): ForeignObject | undefined {
  if (stored === undefined) return undefined;
  const { labels, ownerReferences } = desired.metadata;
  const cluster = { name: labels?.[LABEL.cluster], uid: ownerReferences?.[0]?.uid };
  if (belongsToCluster(stored.metadata, cluster)) return undefined;
  const owner = stored.metadata.labels?.[LABEL.cluster];
  return { ref: toObjectRef(stored), ...(owner !== undefined && { cluster: owner }), dependents };
}

/** True if a foreign object prevents this group's pods from being created or restarted. */
export function arePodsBlockedByForeignObjects(
  foreign: readonly ForeignObject[] | undefined,
  group: PodTemplateGroup,
): boolean {
  return foreign?.some(({ dependents }) => isGroupAmongDependents(dependents, group)) ?? false;
}

/**
 * Returns the Stalled message with each object's owner and the remedy, or undefined if there are no foreign
 * objects.
 */
export function describeForeignObjects(
  foreign: readonly ForeignObject[] | undefined,
  clusterName: string,
): string | undefined {
  if (foreign === undefined || foreign.length === 0) return undefined;
  const each = foreign.map(({ ref, cluster }) =>
    describeNameConflict(describeObjectRef(ref), cluster, clusterName),
  );
  const isBlocked = arePodsBlockedByForeignObjects(foreign, INSTANCES_GROUP);
  return [...each, ...(isBlocked ? ["No pods are created or restarted until this is resolved."] : [])].join(
    " ",
  );
}

/**
 * Deletes the object only if it has the cluster's label. The UID precondition protects a replacement that is
 * created after the check.
 */
export async function deleteIfOwnedByCluster(
  kube: Pick<KubeClient, "get" | "delete">,
  ref: KubeObjectRef,
  clusterName: string,
): Promise<void> {
  const stored = await kube.get<KubeObject>(ref);
  if (stored?.metadata.labels?.[LABEL.cluster] === clusterName) await kube.delete(ref, stored.metadata.uid);
}
