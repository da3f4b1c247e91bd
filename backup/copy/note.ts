/**
 * A Job builds a data directory under a temporary name and renames it when it is complete. A marker file next
 * to it describes the data and tells the agent that it is complete.
 */
import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { RestoredData } from "../../api/wire/backups";
import { syncPath } from "../../api/wire/syncPath";
import { isEmpty, type Target } from "./target";

/** Returns the temporary location, whose contents always count as incomplete. */
export const partialOf = ({ datadir }: Target): string => `${datadir}.restoring`;

/** Returns the marker of a restore that an earlier attempt completed, if any. */
export async function noteOn(target: Target): Promise<RestoredData | undefined> {
  await finishInterrupted(target);
  return readNote(target.note);
}

/** Turns the partial directory into the data directory. It is safe to interrupt at any point. */
export async function conclude(
  target: Target,
  about: Omit<RestoredData, "format" | "restoredAt">,
): Promise<void> {
  await prepareNote(target.note, { format: 1, ...about, restoredAt: new Date().toISOString() });
  await rename(partialOf(target), target.datadir);
  await finishInterrupted(target);
}

const unfinished = (note: string): string => `${note}.tmp`;

/**
 * The agent trusts the directory once the marker exists, so the marker gets its final name after the
 * directory does.
 */
async function prepareNote(note: string, restored: RestoredData): Promise<void> {
  await writeFile(unfinished(note), JSON.stringify(restored));
  await syncPath(unfinished(note));
  await syncPath(dirname(note));
}

/**
 * A Job that was killed between the two renames left complete data, so only the marker remains to be renamed.
 */
async function finishInterrupted({ note, datadir }: Target): Promise<void> {
  if ((await readNote(unfinished(note))) === undefined) return;
  if (await isEmpty(datadir)) await rm(unfinished(note));
  else await rename(unfinished(note), note);
  await syncPath(dirname(note));
}

/** @returns undefined if the marker is missing or incomplete */
async function readNote(note: string): Promise<RestoredData | undefined> {
  try {
    return JSON.parse(await readFile(note, "utf8")) as RestoredData;
  } catch {
    return undefined;
  }
}
