/**
 * Resolves a restore's path to one history. A cluster and its copies share a cluster ID, and the store does
 * not show whether a copy was a drill or replaced the original, so the user has to choose (ADR 0078).
 */
import { formatCopyFolderPrefix, formatHistoryPath, getFolderClusterId } from "../../api/kinds/backupFolder";
import type { RestoreJobConfig } from "../../api/wire/backups";
import { getErrorMessage } from "../../utils/errorMessage";
import { openBinlogArchive } from "../repository/archive/storedArchive";
import { isBackupOnTimeline, splitArchiveIntoTimelines } from "../repository/archive/timelines";
import { readBackupKeys, type BackupKeys } from "../repository/catalog/backupKeys";
import { getClusterBackupFolder } from "../repository/catalog/layout";
import { InvalidManifestError } from "../repository/catalog/manifest";
import { StoreError, type BackupObjectStore } from "../store/store";
import {
  findLatestPhysicalBackup,
  listBaseBackupPaths,
  readBackupManifest,
  type StoredPhysicalBackup,
} from "../repository/backups/storedBackups";

/** The message must fit into the status. */
const MAX_LISTED_COPIES = 8;

/** Returns the backup at the path, or the newest physical backup of the history that the path names. */
export async function findBackupToRestore(
  store: BackupObjectStore,
  config: Pick<RestoreJobConfig, "path" | "clusterId" | "key" | "encryption">,
): Promise<StoredPhysicalBackup> {
  const { clusterId = "", path: given = "" } = config;
  const path = given || clusterId;
  if (path === "") throw new Error("a restore requires either a backup path or a cluster ID");
  const manifest = await readBackupManifest(store, path);
  if (manifest) return { path, manifest };
  const folder = getClusterBackupFolder(path);
  if (path !== folder && path !== formatHistoryPath(folder))
    throw new Error(`there is no backup at ${path}: it has no manifest`);
  return findCurrentBackup(store, await resolveHistoryFolder(store, path), await readBackupKeys(config));
}

/**
 * After a rollback of the volumes, the newest backup can have abandoned data. An older one is no safe substitute,
 * because the archive is the outdated side until the archiver has noticed the rollback.
 */
async function findCurrentBackup(
  store: BackupObjectStore,
  folder: string,
  keys: BackupKeys,
): Promise<StoredPhysicalBackup> {
  const newest = await findLatestPhysicalBackup(store, folder);
  const remedy = `Set "path" to the backup that you want, such as ${newest.path}`;
  try {
    const [current] = await splitArchiveIntoTimelines(await openBinlogArchive(store, folder, keys));
    if (await isBackupOnTimeline(current, newest.manifest)) return newest;
  } catch (cause) {
    if (cause instanceof StoreError) throw cause;
    const problem = `the archive of cluster ${folder} does not show which backup is current`;
    throw new Error(`${problem}: ${getErrorMessage(cause)}. ${remedy}`, { cause });
  }
  throw new Error(
    `the newest backup of cluster ${folder} is not on the current timeline, so the cluster may have abandoned its data. ${remedy}, or take a new backup`,
  );
}

/** Returns the folder that a path names or lies in. @throws Error if the path is the ID of a copied cluster */
export async function resolveHistoryFolder(store: BackupObjectStore, path: string): Promise<string> {
  const folder = getClusterBackupFolder(path);
  const isBareClusterId = path.replace(/\/$/, "") === folder && getFolderClusterId(folder) === folder;
  const copies = isBareClusterId ? await listCopyFolders(store, folder) : [];
  if (copies.length === 0) return folder;
  const [original, others] = await Promise.all([
    describeHistory(store, folder),
    Promise.all(copies.map((copy) => describeHistory(store, copy))),
  ]);
  const listed = others.sort((a, b) => b.endedMs - a.endedMs).slice(0, MAX_LISTED_COPIES);
  const omitted = others.length > listed.length ? `; and ${others.length - listed.length} more` : "";
  throw new Error(
    `cluster ${folder} was copied, for example in a drill or a recovery, and each copy has its own history. ` +
      `Set "path" to one of these: ${[original, ...listed].map(({ text }) => text).join("; ")}${omitted}`,
  );
}

/** A copy counts even without a backup, because its archive shows that the original's data may be outdated. */
async function listCopyFolders(store: BackupObjectStore, clusterId: string): Promise<string[]> {
  const prefix = formatCopyFolderPrefix(clusterId);
  const folders = new Set<string>();
  for await (const { key } of store.list(prefix, { shallow: true })) {
    const folder = key.slice(0, Math.max(0, key.indexOf("/", prefix.length)));
    if (getFolderClusterId(folder) === clusterId) folders.add(folder);
  }
  return [...folders].sort();
}

async function describeHistory(
  store: BackupObjectStore,
  folder: string,
): Promise<{ readonly text: string; readonly endedMs: number }> {
  const role = getFolderClusterId(folder) === folder ? "the original" : "a copy";
  const describe = (detail: string): string => `${formatHistoryPath(folder)} (${role}, ${detail})`;
  const newest = (await listBaseBackupPaths(store, folder)).at(-1);
  if (newest === undefined) return { text: describe("with no physical backup"), endedMs: 0 };
  const manifest = await readBackupManifest(store, newest).catch((error: unknown) => {
    if (error instanceof InvalidManifestError) return undefined;
    throw error;
  });
  if (manifest === undefined) return { text: describe("whose newest backup is unreadable"), endedMs: 0 };
  const { namespace, cluster, endedAt } = manifest;
  return {
    text: describe(`last backed up as ${namespace}/${cluster} at ${endedAt}`),
    endedMs: Date.parse(endedAt),
  };
}
