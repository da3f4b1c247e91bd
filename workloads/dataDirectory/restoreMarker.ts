/**
 * A Job builds a data directory under a temporary name and renames it when it is complete. A marker file next
 * to it describes the data and tells the agent that it is complete.
 */
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { RestoredDataMarker } from "../../api/wire/backups";
import { fsyncPath } from "../../utils/fsyncPath";
import { isDirectoryEmptyOrMissing, type RestoreDestination } from "./target";

/** Returns the temporary location, whose contents always count as incomplete. */
export const getPartialDatadir = ({ datadir }: RestoreDestination): string => `${datadir}.restoring`;

/** Returns the marker of a restore that an earlier attempt completed, if any. */
export async function readRestoreMarker(target: RestoreDestination): Promise<RestoredDataMarker | undefined> {
  await finishInterrupted(target);
  return readMarker(target.note);
}

/** Turns the partial directory into the data directory. It is safe to interrupt at any point. */
export async function commitRestoredDatadir(
  target: RestoreDestination,
  details: Omit<RestoredDataMarker, "format" | "restoredAt">,
): Promise<void> {
  await prepareMarker(target.note, { format: 1, ...details, restoredAt: new Date().toISOString() });
  await rename(getPartialDatadir(target), target.datadir);
  await finishInterrupted(target);
}

const getTemporaryPath = (note: string): string => `${note}.tmp`;

/**
 * The agent trusts the directory once the marker exists, so the marker gets its final name after the
 * directory does.
 */
async function prepareMarker(note: string, restored: RestoredDataMarker): Promise<void> {
  await writeFile(getTemporaryPath(note), JSON.stringify(restored));
  await fsyncPath(getTemporaryPath(note));
  await fsyncPath(dirname(note));
}

/**
 * A Job that was killed between the two renames left complete data, so only the marker remains to be renamed.
 */
async function finishInterrupted({ note, datadir }: RestoreDestination): Promise<void> {
  if ((await readMarker(getTemporaryPath(note))) === undefined) return;
  if (await isDirectoryEmptyOrMissing(datadir)) await rm(getTemporaryPath(note));
  else await rename(getTemporaryPath(note), note);
  await fsyncPath(dirname(note));
}

/** @returns undefined if the marker is missing or incomplete */
async function readMarker(note: string): Promise<RestoredDataMarker | undefined> {
  try {
    return JSON.parse(await readFile(note, "utf8")) as RestoredDataMarker;
  } catch {
    return undefined;
  }
}
