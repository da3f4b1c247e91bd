/**
 * Records the finalizer, the cluster ID, the backup folder and whether the cluster has ever had a primary,
 * before anything is created for it. These are metadata, because a status can be lost (in an etcd restore, or
 * when a tool copies the object), and a cluster that loses its ID or is bootstrapped twice loses data.
 *
 * A MySQLCluster that is recreated over retained volumes adopts the ID stored on Secret `<c>-system`.
 */
import { listInstancesWithVolumes } from "../../../../api/plan/retainedVolumes";
import { randomUUID } from "node:crypto";
import type { MemberStatus } from "../../../../api/wire/memberStatus";
import { formatBackupWriter } from "../../../../api/kinds/backupFolder";
import { ANNOTATION, CLEANUP_FINALIZER, LABEL } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { resourceNames } from "../../../../api/kinds/names";
import { listWritablePrimaries } from "../members/leadership";
import { chooseBackupFolder, type BackupFolderChoice } from "./identityFolder";
import { guardSiteRole } from "./siteRole";
import { parseClusterIds } from "../secrets/retainedSecrets";
import { type KubeObject, toObjectRef, type Secret } from "../../../../lib/kube/objects";
import type { KubeClient } from "../../../../lib/kube/port";
import { usesEphemeralStorage } from "../../../../api/kinds/ephemeralStorage";

export interface ClusterIdentity {
  readonly clusterId: string;
  readonly initialised: boolean;
  /** The IDs that the cluster had before recoveries, oldest first. */
  readonly formerClusterIds: readonly string[];
}

export interface ClusterIdentitySources {
  readonly systemSecret?: Secret;
  /** The instances that have a data volume. Not looked up if the MySQLCluster already has an ID. */
  readonly instancesWithVolumes?: readonly string[];
}

/** "known": recorded on the MySQLCluster. "retained": adopted from old volumes. "new": not assigned yet. */
export type ClusterIdentityOrigin = "known" | "retained" | "new";

/** False for a newly created object without the annotation, because the status in a manifest is ignored. */
export function hasClusterId({ metadata, status }: MySQLCluster): boolean {
  return metadata.annotations?.[ANNOTATION.clusterId] !== undefined || status?.clusterId !== undefined;
}

/**
 * A retained ID is ignored if no volume remains. Otherwise the members would wait forever to join a cluster
 * that no longer exists.
 */
export function resolveClusterIdentity(
  cluster: MySQLCluster,
  { systemSecret, instancesWithVolumes }: ClusterIdentitySources,
): Omit<ClusterIdentity, "clusterId"> & {
  readonly origin: ClusterIdentityOrigin;
  readonly clusterId?: string;
} {
  const secretAnnotations = systemSecret?.metadata.annotations ?? {};
  if (hasClusterId(cluster)) return { origin: "known", ...readRecordedIdentity(cluster, secretAnnotations) };
  const clusterId = secretAnnotations[ANNOTATION.clusterId];
  if (clusterId === undefined || (instancesWithVolumes ?? []).length === 0)
    return { origin: "new", initialised: false, formerClusterIds: [] };
  const formerClusterIds = parseClusterIds(secretAnnotations[ANNOTATION.formerClusterIds]);
  return {
    origin: "retained",
    clusterId,
    formerClusterIds,
    initialised: secretAnnotations[ANNOTATION.initialised] !== "false",
  };
}

function readRecordedIdentity(
  { metadata: { annotations = {} }, status }: MySQLCluster,
  secretAnnotations: Readonly<Record<string, string>>,
): Omit<ClusterIdentity, "clusterId"> & { readonly clusterId?: string } {
  const stored = secretAnnotations[ANNOTATION.clusterId];
  const clusterId = annotations[ANNOTATION.clusterId] ?? stored ?? status?.clusterId;
  const initialisedValues = [
    annotations[ANNOTATION.initialised],
    clusterId === stored ? secretAnnotations[ANNOTATION.initialised] : "",
  ];
  const formerClusterIds =
    annotations[ANNOTATION.formerClusterIds] ?? secretAnnotations[ANNOTATION.formerClusterIds];
  return {
    clusterId,
    initialised: initialisedValues.includes("true") || (status?.term ?? 0) >= 1,
    formerClusterIds:
      formerClusterIds === undefined ? (status?.formerClusterIds ?? []) : parseClusterIds(formerClusterIds),
  };
}

/** Returns undefined if the metadata is up to date. */
export function buildIdentityPatch(
  { metadata }: MySQLCluster,
  identity: ClusterIdentity,
  backups?: BackupFolderChoice,
): object | undefined {
  const { finalizers = [], labels = {}, annotations = {}, resourceVersion, name, uid } = metadata;
  const desired: Record<string, string | null> = { [ANNOTATION.clusterId]: identity.clusterId };
  if (identity.initialised) desired[ANNOTATION.initialised] = "true";
  if (identity.formerClusterIds.length > 0)
    desired[ANNOTATION.formerClusterIds] = identity.formerClusterIds.join(",");
  if (backups !== undefined && uid !== undefined)
    desired[ANNOTATION.backupWriter] = formatBackupWriter(uid, backups.folder);
  if (backups !== undefined && backups.copyId !== annotations[ANNOTATION.copyId])
    desired[ANNOTATION.copyId] = backups.copyId ?? null;
  const missing = Object.entries(desired).filter(([key, value]) => annotations[key] !== value);
  const complete =
    finalizers.includes(CLEANUP_FINALIZER) && labels[LABEL.cluster] === name && missing.length === 0;
  if (complete) return undefined;
  return {
    metadata: {
      resourceVersion, // The patch replaces the whole list, so a concurrent write must cause a conflict.
      finalizers: [...new Set([...finalizers, CLEANUP_FINALIZER])],
      labels: { [LABEL.cluster]: name },
      annotations: desired,
    },
  };
}

/** Lists the abandoned IDs that the MySQLCluster records, and those that the members' volumes record. */
export const listRevokedClusterIds = (
  { metadata }: Pick<MySQLCluster, "metadata">,
  members: readonly MemberStatus[] = [],
): readonly string[] => [
  ...parseClusterIds(metadata.annotations?.[ANNOTATION.revokedClusterIds]),
  ...members.flatMap(({ revokedClusterIds = [] }) => revokedClusterIds),
];

/**
 * Returns the new identity after an administrator has recovered from quorum loss (`POST /v1/recover`). Only a
 * primary is trusted, and only if it lists the current ID among its former IDs and its own ID has not been revoked.
 */
export function findRecoveredIdentity(
  { clusterId: currentId, formerClusterIds }: ClusterIdentity,
  members: readonly MemberStatus[],
  revokedIds: readonly string[],
): ClusterIdentity | undefined {
  const leader = listWritablePrimaries(members).find(
    ({ clusterId = "", formerClusterIds = [] }) =>
      clusterId !== currentId && !revokedIds.includes(clusterId) && formerClusterIds.includes(currentId),
  );
  if (leader?.clusterId === undefined) return undefined;
  const all = [...formerClusterIds, currentId, ...(leader.formerClusterIds ?? [])];
  return { clusterId: leader.clusterId, initialised: true, formerClusterIds: [...new Set(all)] };
}

/** Writes any missing metadata. Returns the identity, its origin and sources, and the stored object. */
export async function ensureClusterIdentity(
  kube: KubeClient,
  cluster: MySQLCluster,
  secrets: ReadonlyMap<string, Secret>,
): Promise<
  ClusterIdentity & {
    readonly cluster: MySQLCluster;
    readonly origin: ClusterIdentityOrigin;
    readonly sources: ClusterIdentitySources;
    readonly backups: BackupFolderChoice;
  }
> {
  const listed = secrets.get(resourceNames.systemSecret(cluster.metadata.name));
  const sources = hasClusterId(cluster)
    ? { systemSecret: listed }
    : await readIdentitySources(kube, cluster, listed);
  const { origin, clusterId = randomUUID(), ...rest } = resolveClusterIdentity(cluster, sources);
  const initialised = rest.initialised || (await hasPublishedPrimary(kube, cluster, clusterId));
  const identity = { clusterId, ...rest, initialised };
  const backups = chooseBackupFolder(cluster, { ...identity, ...sources, isNew: origin === "new" });
  const patch = buildIdentityPatch(cluster, identity, backups);
  const stored = patch ? await kube.patch<MySQLCluster>(toObjectRef(cluster), patch) : cluster;
  return { ...identity, cluster: await guardSiteRole(kube, stored, identity), origin, sources, backups };
}

/** Searches by name, because a Secret or volume that was restored from a backup may have no labels. */
async function readIdentitySources(
  kube: KubeClient,
  { metadata }: MySQLCluster,
  listed: Secret | undefined,
): Promise<ClusterIdentitySources> {
  const { name, namespace } = metadata;
  const ref = { apiVersion: "v1", kind: "Secret", namespace, name: resourceNames.systemSecret(name) };
  const claims = { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace };
  const [systemSecret, found] = await Promise.all([
    listed ?? kube.get<Secret>(ref),
    kube.list<KubeObject>(claims),
  ]);
  return { systemSecret, instancesWithVolumes: listInstancesWithVolumes(name, found) };
}

/**
 * Detects that an emptyDir cluster had a primary while the controller was down, from the EndpointSlice that a
 * primary writes before clients can reach it. No volume records that, and a second bootstrap would replace a
 * cluster that has data with an empty one.
 */
async function hasPublishedPrimary(
  kube: Pick<KubeClient, "get">,
  { metadata: { name, namespace }, spec }: Pick<MySQLCluster, "metadata" | "spec">,
  clusterId: string,
): Promise<boolean> {
  if (!usesEphemeralStorage(spec)) return false;
  const ref = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", namespace };
  const slice = await kube.get<KubeObject>({ ...ref, name: resourceNames.primarySlice(name) });
  return slice?.metadata.annotations?.[ANNOTATION.clusterId] === clusterId;
}
