/** Finds, reads and deletes backups in a store. */
import type { Manifest } from "../../api/wire/backups";
import { backupsAmong, BASES, byAge, keyOf, MANIFEST } from "../catalog/layout";
import { parseManifest } from "../catalog/manifest";
import { NoObject, type Store, type StoredObject } from "../store/store";

export interface FoundBackup {
  readonly path: string;
  readonly manifest: Manifest;
}

/** Lists a folder recursively. */
export async function objectsIn(store: Store, folder: string): Promise<StoredObject[]> {
  const found: StoredObject[] = [];
  for await (const object of store.list(folder === "" ? "" : `${folder}/`)) found.push(object);
  return found;
}

/** Reads a small object into a string. @throws ObjectNotFoundError */
export async function readText(store: Store, key: string): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of await store.get(key)) chunks.push(Buffer.from(chunk as Buffer));
  return Buffer.concat(chunks).toString("utf8");
}

/**
 * Reads the manifest of a physical or logical backup. Returns undefined if there is no backup at the path.
 */
export async function manifestText(store: Store, path: string): Promise<string | undefined> {
  return readText(store, keyOf(path, MANIFEST)).catch((error: unknown) => {
    if (error instanceof NoObject) return undefined;
    throw error;
  });
}

/**
 * @returns undefined if there is no backup at the path
 * @throws InvalidManifestError
 */
export async function readManifest(store: Store, path: string): Promise<Manifest | undefined> {
  const text = await manifestText(store, path);
  return text === undefined ? undefined : parseManifest(path, text);
}

/** Returns the paths of a cluster's physical and snapshot backups, oldest first. */
export async function basesIn(store: Store, clusterId: string): Promise<readonly string[]> {
  const objects = await Promise.all(BASES.map((folder) => objectsIn(store, keyOf(clusterId, folder))));
  return byAge(backupsAmong(objects.flat().map(({ key }) => key)));
}

/** @throws Error if the cluster has no physical backup */
export async function newestOf(store: Store, clusterId: string): Promise<FoundBackup> {
  // Lists only the `base` folder, because the archive next to it has thousands of objects.
  const paths = backupsAmong((await objectsIn(store, keyOf(clusterId, "base"))).map(({ key }) => key));
  const newest = paths.at(-1); // Names start with a timestamp.
  const manifest = newest === undefined ? undefined : await readManifest(store, newest);
  if (newest === undefined || manifest === undefined)
    throw new Error(`the store has no backup of cluster ${clusterId}`);
  return { path: newest, manifest };
}

/**
 * Deletes the manifest first, so that an interrupted deletion does not leave something that looks like a
 * backup.
 */
export async function deleteBackup(store: Store, path: string): Promise<void> {
  await store.delete([keyOf(path, MANIFEST)]);
  await store.delete((await objectsIn(store, path)).map(({ key }) => key));
}
