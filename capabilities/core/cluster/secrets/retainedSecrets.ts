/**
 * The Secrets that hold the passwords and the cluster ID must live as long as the data. While volumes are to
 * be retained, these Secrets have no owner, so that the garbage collector leaves them alone.
 */
import { formatBackupWriter, getBackupFolder } from "../../../../api/kinds/backupFolder";
import { ANNOTATION } from "../../../../api/kinds/labels";
import { resourceNames } from "../../../../api/kinds/names";
import { readCopyId } from "../../../../api/plan/copiedAccounts";
import type { DefaultedCluster } from "../cluster";
import {
  buildClusterOwnerReference,
  type KubeObject,
  type OwnerReference,
} from "../../../../lib/kube/objects";
import { shouldOrphanData } from "../lifecycle/deletionProtection";

type Annotations = Readonly<Record<string, string | null>>;

/** Returns the Secrets that are needed to use the cluster's volumes. */
export function listRetainedSecretNames(clusterName: string): readonly string[] {
  return [
    resourceNames.systemSecret(clusterName),
    resourceNames.rootSecret(clusterName),
    resourceNames.appSecret(clusterName),
    resourceNames.replicatedLoginsSecret(clusterName),
  ];
}

export function buildSecretOwners(
  cluster: Pick<DefaultedCluster, "metadata" | "spec">,
  secret: string,
): OwnerReference[] {
  const isKept = shouldOrphanData(cluster) && listRetainedSecretNames(cluster.metadata.name).includes(secret);
  return isKept ? [] : [buildClusterOwnerReference(cluster)];
}

/** Returns the Secret's desired owners, including unrelated ones, or undefined if they are up to date. */
export function diffSecretOwners(
  cluster: DefaultedCluster,
  { metadata }: KubeObject,
): OwnerReference[] | undefined {
  const { ownerReferences = [], name } = metadata;
  const belongsToCluster = (owner: OwnerReference) =>
    owner.kind === cluster.kind && owner.name === cluster.metadata.name;
  const desired = buildSecretOwners(cluster, name);
  const uids = (owners: readonly OwnerReference[]) => owners.map(({ uid }) => uid).join();
  if (uids(ownerReferences.filter(belongsToCluster)) === uids(desired)) return undefined;
  return [...ownerReferences.filter((owner) => !belongsToCluster(owner)), ...desired];
}

/**
 * Returns the annotations to update on `<c>-system`: the cluster ID, the backup folder, and whether there has
 * ever been a primary. "false" is written only at teardown (`final`). Without that annotation, the cluster is
 * assumed to hold data.
 */
export function diffIdentityAnnotations(
  { metadata }: KubeObject,
  {
    cluster,
    clusterId,
    initialised,
    formerClusterIds = [],
  }: {
    /** Absent at teardown, which may happen before a copy has been recognised. */
    readonly cluster?: Pick<DefaultedCluster, "metadata">;
    readonly clusterId: string;
    readonly initialised: boolean;
    readonly formerClusterIds?: readonly string[];
  },
  final: boolean,
): Annotations | undefined {
  const { annotations = {} } = metadata;
  const former = formerClusterIds.join(",");
  const knowsFormer = (annotations[ANNOTATION.formerClusterIds] ?? "") === former;
  const isSame = annotations[ANNOTATION.clusterId] === clusterId;
  const recorded = isSame ? annotations[ANNOTATION.initialised] : undefined;
  const value = chooseInitialisedValue(initialised, recorded, final);
  const stored = annotations[ANNOTATION.initialised] ?? null;
  const writer = diffBackupWriter(metadata, cluster, clusterId);
  if (isSame && stored === value && knowsFormer && !writer) return undefined;
  return {
    [ANNOTATION.clusterId]: clusterId,
    [ANNOTATION.initialised]: value,
    ...(!knowsFormer && { [ANNOTATION.formerClusterIds]: former }),
    ...writer,
  };
}

const chooseInitialisedValue = (
  initialised: boolean,
  recorded: string | undefined,
  final: boolean,
): string | null => (initialised || recorded === "true" ? "true" : final ? "false" : (recorded ?? null));

function diffBackupWriter(
  { annotations = {}, uid }: KubeObject["metadata"],
  cluster: Pick<DefaultedCluster, "metadata"> | undefined,
  clusterId: string,
): Annotations | undefined {
  if (cluster === undefined || uid === undefined) return undefined;
  const writer = formatBackupWriter(uid, getBackupFolder(cluster, clusterId));
  const copyId = readCopyId(cluster.metadata);
  const changes = {
    ...(annotations[ANNOTATION.backupWriter] !== writer && { [ANNOTATION.backupWriter]: writer }),
    ...(annotations[ANNOTATION.copyId] !== copyId && { [ANNOTATION.copyId]: copyId ?? null }),
  };
  return Object.keys(changes).length === 0 ? undefined : changes;
}

/** Parses a comma-separated annotation. */
export function parseClusterIds(text: string | undefined): readonly string[] {
  return (text ?? "").split(",").filter((id) => id !== "");
}
