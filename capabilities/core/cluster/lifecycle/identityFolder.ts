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
}

export function chooseBackupFolder(
  cluster: Pick<MySQLCluster, "metadata" | "status">,
  evidence: BackupFolderEvidence,
): BackupFolderChoice {
  const folder = evidence.isNew ? evidence.clusterId : findOwnFolder(cluster, evidence);
  return folder === undefined
    ? { folder: formatCopyFolder(evidence.clusterId, cluster.metadata.uid), isNewCopy: true }
    : { folder };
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

export const buildCopyDetectedEvent = (folder: string): ClusterEvent => ({
  reason: "CopyDetected",
  message: `This cluster has the ID of a cluster that may still be running, so it writes its backups and binary log archive to the separate folder ${folder}. It cannot be restored from that folder until it has a backup of its own.`,
});
