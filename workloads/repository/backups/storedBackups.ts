/** Finds, reads and deletes backups in a store. */
import { buffer } from "node:stream/consumers";
import { MAX_CLOCK_SKEW_MS } from "../../../api/plan/recoverable";
import type { BackupManifest } from "../../../api/wire/backups";
import {
  extractBackupPaths,
  BASE_BACKUP_FOLDERS,
  sortBackupPathsByAge,
  joinObjectKey,
  BACKUP_MANIFEST_FILE,
  describeMissingBackupParts,
} from "../catalog/layout";
import { parseBackupManifest } from "../catalog/manifest";
import { ObjectNotFoundError, type BackupObjectStore, type StoredObject } from "../../store/store";

export interface StoredPhysicalBackup {
  readonly path: string;
  readonly manifest: BackupManifest;
}

/** Lists a folder recursively. */
export async function listStoreObjects(store: BackupObjectStore, folder: string): Promise<StoredObject[]> {
  const found: StoredObject[] = [];
  for await (const object of store.list(folder === "" ? "" : `${folder}/`)) found.push(object);
  return found;
}

/** Reads a small object into a string. @throws ObjectNotFoundError */
export async function readObjectText(store: BackupObjectStore, key: string): Promise<string> {
  return (await buffer(await store.get(key))).toString("utf8");
}

/**
 * Reads the manifest of a physical or logical backup. Returns undefined if there is no backup at the path.
 */
export async function readManifestText(store: BackupObjectStore, path: string): Promise<string | undefined> {
  return readObjectText(store, joinObjectKey(path, BACKUP_MANIFEST_FILE)).catch((error: unknown) => {
    if (error instanceof ObjectNotFoundError) return undefined;
    throw error;
  });
}

/**
 * @returns undefined if there is no backup at the path
 * @throws InvalidManifestError
 */
export async function readBackupManifest(
  store: BackupObjectStore,
  path: string,
): Promise<BackupManifest | undefined> {
  const text = await readManifestText(store, path);
  return text === undefined ? undefined : parseBackupManifest(path, text);
}

/** @throws Error if a part is missing or has the wrong size */
export async function assertBackupPartsStored(
  store: BackupObjectStore,
  path: string,
  manifest: Pick<BackupManifest, "parts">,
): Promise<void> {
  const missing = describeMissingBackupParts(path, manifest, await listStoreObjects(store, path));
  if (missing.length > 0) throw new Error(`${path} cannot be restored: ${missing.join("; ")}`);
}

/** Returns the paths of a folder's physical and snapshot backups, oldest first. */
export async function listBaseBackupPaths(
  store: BackupObjectStore,
  folder: string,
): Promise<readonly string[]> {
  const objects = await Promise.all(
    BASE_BACKUP_FOLDERS.map((kind) => listStoreObjects(store, joinObjectKey(folder, kind))),
  );
  return extractPathsByAge(objects.flat());
}

/**
 * The controller's clock names a backup. If that clock was ahead, the backup would pass for the newest until that
 * date, so a name that is later than the upload of the manifest gives way to the time of the upload.
 */
function extractPathsByAge(objects: readonly StoredObject[]): string[] {
  const uploadTimes = new Map(objects.map(({ key, storedAt }) => [key, storedAt.getTime()]));
  const formatTime = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, "");
  const getTime = (path: string): string => {
    const [, named = ""] = /\/(\d{8}T\d{6}Z)-[^/]*$/.exec(path) ?? [];
    const uploadedMs = uploadTimes.get(joinObjectKey(path, BACKUP_MANIFEST_FILE)) ?? 0;
    return uploadedMs > 0 && named > formatTime(uploadedMs + MAX_CLOCK_SKEW_MS)
      ? formatTime(uploadedMs)
      : named;
  };
  return sortBackupPathsByAge(extractBackupPaths([...uploadTimes.keys()]))
    .map((path) => ({ path, time: getTime(path) }))
    .sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time))
    .map(({ path }) => path);
}

/** @throws Error if the folder has no physical backup */
export async function findLatestPhysicalBackup(
  store: BackupObjectStore,
  folder: string,
): Promise<StoredPhysicalBackup> {
  // Lists only the `base` folder, because the archive next to it has thousands of objects.
  const newest = extractPathsByAge(await listStoreObjects(store, joinObjectKey(folder, "base"))).at(-1);
  const manifest = newest === undefined ? undefined : await readBackupManifest(store, newest);
  if (newest === undefined || manifest === undefined)
    throw new Error(`the store has no backup of cluster ${folder}`);
  return { path: newest, manifest };
}

/**
 * Deletes the manifest first, so that an interrupted deletion does not leave something that looks like a
 * backup.
 */
export async function deleteStoredBackup(store: BackupObjectStore, path: string): Promise<void> {
  await store.delete([joinObjectKey(path, BACKUP_MANIFEST_FILE)]);
  await store.delete((await listStoreObjects(store, path)).map(({ key }) => key));
}
