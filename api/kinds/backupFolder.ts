/**
 * Names the folder of a store in which a cluster keeps its backups and its binary log archive. The folder is
 * the cluster ID. A copy of a cluster has the same ID, so it adds a suffix (ADR 0078).
 */
import { ANNOTATION } from "./labels";
import type { MySQLCluster } from "./mysqlcluster";

type Metadata = Pick<MySQLCluster["metadata"], "uid" | "annotations">;

const COPY_SUFFIX = /-(copy-[0-9a-z]{1,8})$/;
const BACKUP_WRITER = /^([^/]+)(?:\/(copy-[0-9a-z]{1,8}))?$/;

/** Returns the folder that the cluster writes to while it has this ID. It is the first part of a backup's path. */
export function getBackupFolder({ metadata }: Pick<MySQLCluster, "metadata">, clusterId: string): string {
  if (metadata.annotations?.[ANNOTATION.backupWriter] === undefined) return clusterId;
  return readOwnBackupFolder(metadata, clusterId) ?? formatCopyFolder(clusterId, metadata.uid);
}

/** Returns undefined unless the annotation was written for this very object. A copy has another UID. */
export function readOwnBackupFolder({ uid, annotations }: Metadata, clusterId: string): string | undefined {
  const [, writer, suffix] = BACKUP_WRITER.exec(annotations?.[ANNOTATION.backupWriter] ?? "") ?? [];
  if (writer === undefined || writer !== uid) return undefined;
  return suffix === undefined ? clusterId : `${clusterId}-${suffix}`;
}

export function formatBackupWriter(uid: string, folder: string): string {
  const suffix = COPY_SUFFIX.exec(folder)?.[1];
  return suffix === undefined ? uid : `${uid}/${suffix}`;
}

/** The folders of all copies of a cluster start with this prefix. */
export const formatCopyFolderPrefix = (clusterId: string): string => `${clusterId}-copy-`;

export const formatCopyFolder = (clusterId: string, uid = ""): string =>
  formatCopyFolderPrefix(clusterId) + uid.replaceAll(/[^0-9a-z]/g, "").slice(-8);

export const getFolderClusterId = (folder: string): string => folder.replace(COPY_SUFFIX, "");

export const getPathFolder = (path: string): string => path.split("/")[0] ?? "";

/** Returns the restore path that selects exactly this folder. A bare cluster ID also stands for its copies. */
export const formatHistoryPath = (folder: string): string => `${folder}/base`;

/** Whether a restore path names a folder, and so leaves the choice of the backup to Porpoise. */
export const isHistoryPath = (path: string): boolean => /^[^/]+(\/base)?\/?$/.test(path);
