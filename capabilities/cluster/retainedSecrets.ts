/**
 * The Secrets that hold the passwords and the cluster ID must live as long as the data. While volumes are to
 * be retained, these Secrets have no owner, so that the garbage collector leaves them alone.
 */
import { ANNOTATION } from "../../api/kinds/labels";
import { names, ordinalOf } from "../../api/kinds/names";
import type { Cluster } from "./cluster";
import { ownerOf, type KubeObject, type OwnerReference } from "../../kube/objects";
import { keepsData } from "./protection";

type Annotations = Readonly<Record<string, string | null>>;

/** Returns the Secrets that are needed to use the cluster's volumes. */
export function keySecrets(c: string): readonly string[] {
  return [names.systemSecret(c), names.rootSecret(c), names.appSecret(c)];
}

export function ownersOf(cluster: Pick<Cluster, "metadata" | "spec">, secret: string): OwnerReference[] {
  const isKept = keepsData(cluster) && keySecrets(cluster.metadata.name).includes(secret);
  return isKept ? [] : [ownerOf(cluster)];
}

/** Returns the Secret's desired owners, including unrelated ones, or undefined if they are up to date. */
export function ownersChange(cluster: Cluster, { metadata }: KubeObject): OwnerReference[] | undefined {
  const { ownerReferences = [], name } = metadata;
  const isOurs = (owner: OwnerReference) =>
    owner.kind === cluster.kind && owner.name === cluster.metadata.name;
  const wanted = ownersOf(cluster, name);
  const uids = (owners: readonly OwnerReference[]) => owners.map(({ uid }) => uid).join();
  if (uids(ownerReferences.filter(isOurs)) === uids(wanted)) return undefined;
  return [...ownerReferences.filter((owner) => !isOurs(owner)), ...wanted];
}

/**
 * Returns the annotations to update on `<c>-system`: the cluster ID, and whether there has ever been a
 * primary. "false" is written only at teardown (`final`). Without the annotation, the cluster is assumed to
 * hold data.
 */
export function identityChange(
  { metadata: { annotations = {} } }: KubeObject,
  {
    clusterId,
    initialised,
    formerClusterIds = [],
  }: {
    readonly clusterId: string;
    readonly initialised: boolean;
    readonly formerClusterIds?: readonly string[];
  },
  final: boolean,
): Annotations | undefined {
  const former = formerClusterIds.join(",");
  const knowsFormer = (annotations[ANNOTATION.formerClusterIds] ?? "") === former;
  const isSame = annotations[ANNOTATION.clusterId] === clusterId;
  const said = isSame ? annotations[ANNOTATION.initialised] : undefined;
  const word = initialised || said === "true" ? "true" : final ? "false" : (said ?? null);
  const stored = annotations[ANNOTATION.initialised] ?? null;
  if (isSame && stored === word && knowsFormer) return undefined;
  return {
    [ANNOTATION.clusterId]: clusterId,
    [ANNOTATION.initialised]: word,
    ...(!knowsFormer && { [ANNOTATION.formerClusterIds]: former }),
  };
}

/** Parses a comma-separated annotation. */
export function parseIds(text: string | undefined): readonly string[] {
  return (text ?? "").split(",").filter((id) => id !== "");
}

/** Ignores claims that are being deleted. The result is in the order of `claims`. */
export function volumesOf(c: string, claims: readonly KubeObject[]): string[] {
  return claims.flatMap(({ metadata: { name, deletionTimestamp } }) => {
    const instance = /^data-(.+)-0$/.exec(name)?.[1];
    const isOurs = instance !== undefined && ordinalOf(c, instance) !== undefined;
    return isOurs && deletionTimestamp === undefined ? [instance] : [];
  });
}
