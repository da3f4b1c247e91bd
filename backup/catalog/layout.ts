/** Pure functions for the layout of backups in a store. */
import type { BackupPart } from "../../api/wire/backups";

export const MANIFEST = "manifest.json";

/** Part names sort in order, so `cat data.*` produces the complete archive. */
export const partName = (number: number): string => `data.${String(number).padStart(4, "0")}.tar.zst`;

export const keyOf = (path: string, name: string): string => `${path}/${name}`;

/** Returns the paths that have a manifest. A backup without one cannot be restored. */
export function backupsAmong(keys: readonly string[]): string[] {
  const end = `/${MANIFEST}`;
  return keys.flatMap((key) => (key.endsWith(end) ? [key.slice(0, -end.length)] : [])).sort();
}

/** Returns the cluster folder that contains a backup. Given a cluster folder, returns that folder. */
export const clusterFolder = (path: string): string => path.replace(/\/(base|snapshot)(\/.*)?$|\/$/, "");

/** Checks whether a path names one backup rather than a cluster folder. */
export const isOfOne = (path: string): boolean => /\/(base|snapshot)\//.test(path);

/** The folders whose backups can be the base of a point-in-time recovery. */
export const BASES = ["base", "snapshot"] as const;

/** Sorts oldest first, using the timestamp at the start of each backup's folder name. */
export const byAge = (paths: readonly string[]): string[] => {
  const nameOf = (path: string): string => path.slice(path.lastIndexOf("/") + 1);
  return [...paths].sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
};

interface Stored {
  readonly key: string;
  readonly bytes: number;
}

/** Returns a message for each part that is missing from the store or has the wrong size. */
export function missingOf(
  path: string,
  { parts }: { readonly parts: readonly BackupPart[] },
  stored: readonly Stored[],
): string[] {
  const bytesOf = new Map(stored.map(({ key, bytes }) => [key, bytes]));
  return parts.flatMap(({ name, bytes }) => {
    const found = bytesOf.get(keyOf(path, name));
    if (found === undefined) return [`${name} is missing`];
    return found === bytes ? [] : [`${name} has ${found} bytes instead of ${bytes}`];
  });
}
