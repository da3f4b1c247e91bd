/** Where on a data volume the restored data go: to its data directory, or beside one that is in use. */
import { mkdir, readdir, rm } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import type { RestoreConfig } from "../../api/wire/backups";
import { POD_PATHS } from "../../api/wire/paths";

/** Share of a volume that a server in use is left. */
export const SPARE = 0.05;

export interface Target {
  readonly datadir: string;
  /** Says that the data are whole (api/wire/backups.ts, RestoredData). */
  readonly note: string;
}

export function targetOf({ data, beside, joins }: Pick<RestoreConfig, "data" | "beside" | "joins">): Target {
  const on = (path: string): string => join(data, relative(POD_PATHS.data, path));
  return beside === true
    ? { datadir: on(POD_PATHS.prepared), note: on(POD_PATHS.preparedNote) }
    : { datadir: on(POD_PATHS.datadir), note: on(joins === true ? POD_PATHS.refilled : POD_PATHS.restored) };
}

/**
 * Beside data in use nothing counts but this restore: what an earlier one has left there goes, whole or not.
 * It may have had another goal.
 */
export async function emptyBeside({ datadir, note }: Target): Promise<void> {
  for (const left of [note, `${note}.tmp`, datadir]) await rm(left, { recursive: true, force: true });
  await mkdir(dirname(datadir), { recursive: true, mode: 0o750 });
}

/** The agent's state means a member, the data directory its data. @throws Error */
export async function assertEmpty(data: string): Promise<void> {
  for (const path of [POD_PATHS.datadir, POD_PATHS.agentState]) {
    const folder = join(data, basename(path));
    if (!(await isEmpty(folder)))
      throw new Error(`${folder} holds data already. A backup is restored to an empty volume`);
  }
}

/** Or not there. */
export async function isEmpty(folder: string): Promise<boolean> {
  return readdir(folder).then(
    (names) => names.length === 0,
    (error: NodeJS.ErrnoException) => error.code === "ENOENT",
  );
}
