/**
 * Finds the differential backups in a store and protects their bases. The store is consulted, because a
 * backup may outlive its MySQLBackup or belong to another Kubernetes cluster.
 */
import type { StoreDeleteResult, StoreListResult } from "../../../api/wire/backups";
import {
  extractBackupPaths,
  formatChangesPartName,
  getParentFolder,
  joinObjectKey,
  resolveBasePath,
} from "../catalog/layout";
import { isNonEmptyString } from "../catalog/manifest";
import { deleteStoredBackup, listStoreObjects, readManifestText } from "../backups/storedBackups";
import type { BackupObjectStore, StoredObject } from "../../store/store";
import { tryParseJson } from "../../../utils/tryParseJson";
import { isJsonObject } from "../../../utils/isJsonObject";

/** Keeps a result within the size of a termination message. */
const MAX_PATHS_REPORTED = 5;

const isFullData = (key: string): boolean => /\/data\.[^/]+$/.test(key);
const mayBelongToDifferential = (key: string): boolean =>
  /\/changes\.[^/]+$|\/base\/[^/]+\/manifest\.json$/.test(key);

interface Dependency {
  readonly path: string;
  readonly basePath: string;
}

/**
 * Manifests are read by name, in case the listing omits one. They are not validated, so that a differential backup
 * in a later format still protects its base.
 */
async function readDependencies(
  store: BackupObjectStore,
  objects: readonly StoredObject[],
): Promise<Dependency[]> {
  const keys = objects.map(({ key }) => key);
  const paths = keys.filter(mayBelongToDifferential).map((key) => getParentFolder(key));
  const full = new Set(keys.filter(isFullData).map((key) => getParentFolder(key)));
  const found: Dependency[] = [];
  for (const path of [...new Set(paths)].sort()) {
    if (full.has(path)) continue;
    const manifest = tryParseJson((await readManifestText(store, path)) ?? "");
    const base = isJsonObject(manifest) ? manifest["base"] : undefined;
    if (isJsonObject(base) && isNonEmptyString(base["name"]))
      found.push({ path, basePath: resolveBasePath(path, base["name"]) });
  }
  return found;
}

/** Deletes a backup, unless it is the base of a complete differential backup. */
export async function deleteBackupUnlessNeeded(
  store: BackupObjectStore,
  path: string,
): Promise<StoreDeleteResult> {
  const neighbours = await listStoreObjects(store, getParentFolder(path));
  const isDifferential = neighbours.some(({ key }) => key === joinObjectKey(path, formatChangesPartName(0)));
  const dependencies = isDifferential ? [] : await readDependencies(store, neighbours);
  const neededBy = dependencies.filter(({ basePath }) => basePath === path).map((one) => one.path);
  if (neededBy.length > 0) return { neededBy: neededBy.slice(0, MAX_PATHS_REPORTED) };
  await deleteStoredBackup(store, path);
  return {};
}

/** Counts the differential backups among the objects, and names the bases that are not among them. */
export async function summariseDifferentials(
  store: BackupObjectStore,
  objects: readonly StoredObject[],
): Promise<Pick<Extract<StoreListResult, { backups: number }>, "differentials" | "missingBases">> {
  const dependencies = await readDependencies(store, objects);
  if (dependencies.length === 0) return {};
  const backups = new Set(extractBackupPaths(objects.map(({ key }) => key)));
  const bases = new Set(dependencies.map(({ basePath }) => basePath));
  const missingBases = [...bases].filter((path) => !backups.has(path)).slice(0, MAX_PATHS_REPORTED);
  return { differentials: dependencies.length, ...(missingBases.length > 0 && { missingBases }) };
}
