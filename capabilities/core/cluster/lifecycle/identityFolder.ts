/**
 * Decides whether a MySQLCluster continues the backup folder of its cluster ID or is a copy. A drill and a real
 * recovery look alike, so continuing a folder needs evidence that cannot be copied: a UID (ADR 0078). Pure.
 */
import {
  formatCopyFolder,
  getFolderClusterId,
  readOwnBackupFolder,
} from "../../../../api/kinds/backupFolder";
import type { ClusterEvent } from "../../../../api/kinds/events";
import { ANNOTATION } from "../../../../api/kinds/labels";
import type { MySQLCluster } from "../../../../api/kinds/mysqlcluster";
import { readCopyId } from "../../../../api/plan/copiedAccounts";
import type { KubeObject } from "../../../../lib/kube/objects";

export interface BackupFolderEvidence {
  readonly clusterId: string;
  readonly formerClusterIds: readonly string[];
  /** The cluster ID has just been generated, so nothing else can have it. */
  readonly isNew: boolean;
  readonly systemSecret?: Pick<KubeObject, "metadata">;
}

export interface BackupFolderChoice {
  readonly folder: string;
  /** Set only when the copy is first recognised. */
  readonly isNewCopy?: true;
  /** See `ANNOTATION.copyId`. A copy that was recognised before 0.8.0 has none. */
  readonly copyId?: string | undefined;
}

export function chooseBackupFolder(
  cluster: Pick<MySQLCluster, "metadata" | "status">,
  evidence: BackupFolderEvidence,
): BackupFolderChoice {
  const { clusterId, isNew, systemSecret } = evidence;
  const { metadata } = cluster;
  if (isNew) return { folder: clusterId };
  const folder = findOwnFolder(cluster, evidence);
  if (folder === undefined)
    return { folder: formatCopyFolder(clusterId, metadata.uid), isNewCopy: true, copyId: metadata.uid };
  // A tool may replace the cluster's annotations, or apply those of another object.
  const secret = systemSecret?.metadata;
  const record = secret && readInheritedFolder(secret, clusterId) !== undefined ? secret : metadata;
  return { folder, copyId: readCopyId(record) };
}

/** Only one MySQLCluster at a time can use this Secret, so a cluster that is re-created in place inherits it. */
const readInheritedFolder = (
  secret: NonNullable<BackupFolderEvidence["systemSecret"]>["metadata"] | undefined,
  clusterId: string,
): string | undefined =>
  secret?.annotations?.[ANNOTATION.clusterId] === clusterId
    ? readOwnBackupFolder(secret, clusterId)
    : undefined;

function findOwnFolder(
  { metadata, status = {} }: Pick<MySQLCluster, "metadata" | "status">,
  { clusterId, formerClusterIds, systemSecret }: BackupFolderEvidence,
): string | undefined {
  const secret = systemSecret?.metadata;
  const inherited = readInheritedFolder(secret, clusterId);
  const { clusterId: lastId, backupFolder: lastFolder = lastId } = status;
  const isSameCluster =
    lastId === undefined ||
    [clusterId, ...formerClusterIds].includes(lastId) ||
    status.formerClusterIds?.includes(clusterId) === true;
  // A user has set the ID of volumes that came from elsewhere.
  if (!isSameCluster) return inherited;
  const recorded = readOwnBackupFolder(metadata, clusterId) ?? inherited;
  if (recorded !== undefined) return recorded;
  if ([metadata, secret].some((one) => one?.annotations?.[ANNOTATION.backupWriter] !== undefined))
    return undefined;
  // An earlier release recorded no writer, or a tool has removed it. A copy is created without a status.
  return lastFolder?.replace(getFolderClusterId(lastFolder), () => clusterId);
}

export function buildCopyDetectedEvent({ spec }: Pick<MySQLCluster, "spec">, folder: string): ClusterEvent {
  const sentences = [
    "This cluster is a copy of a cluster that may still be running, and that may have withdrawn accounts since.",
    spec.replicaOf
      ? "A replica cluster refuses clients until it has caught up with its source."
      : "The copied accounts are locked: apply their MySQLUsers with the current Secrets, and run ALTER USER ... ACCOUNT UNLOCK for each account that was created in SQL and should keep its access.",
  ];
  if (spec.backup?.stores?.length)
    sentences.push(
      `It writes its backups and binary log archive to the separate folder ${folder}, and cannot be restored from there until it has a backup of its own.`,
    );
  return { reason: "CopyDetected", message: sentences.join(" ") };
}
