/** Turns a volume that was created from a snapshot into a data directory. Backups and restores share this. */
import { constants } from "node:fs";
import { copyFile, mkdir, readdir, rename, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import {
  containsGtidSet,
  formatGtidSet,
  parseGtidSet,
  subtractGtidSet,
  type GtidSet,
  type GtidText,
} from "../../api/mysql/gtid";
import { POD_PATHS } from "../../api/wire/paths";
import type { BackupManifest } from "../../api/wire/backups";
import { listDataDirectory, isIncludedInBackup } from "../repository/backups/tar";
import {
  COPIED_DATA_MYSQLD_OPTIONS,
  JobMysqld,
  type JobMysqldOptions,
  type JobMysqldConfig,
} from "../job/mysqld";
import { removeDatadirEntries } from "./inspectData";
import type { JobProgressTracker } from "../job/progress";

/** InnoDB uses these files to repair torn pages. */
const DOUBLEWRITE = /^#ib_.*dblwr$/;

export const getVolumeDatadir = (volume: string): string => join(volume, basename(POD_PATHS.datadir));

/**
 * Runs crash recovery and shuts down cleanly. `gtids` is the data's complete GTID set, including transactions
 * that InnoDB does not record.
 * @throws Error if mysqld fails or the data contains other transactions
 */
export async function runCrashRecovery(
  mysqld: JobMysqldConfig,
  datadir: string,
  { options, gtids }: { readonly options: JobMysqldOptions; readonly gtids?: GtidText },
): Promise<void> {
  await removeDatadirEntries(datadir, (name) => !isIncludedInBackup(name) && !DOUBLEWRITE.test(name));
  const server = await JobMysqld.start(mysqld, datadir, { ...options, ...COPIED_DATA_MYSQLD_OPTIONS });
  try {
    if (gtids !== undefined) await addMissingGtids(server, parseGtidSet(gtids));
    await server.stop();
  } finally {
    await server.kill();
  }
}

async function addMissingGtids(server: JobMysqld, gtids: GtidSet): Promise<void> {
  const [row] = await server.query("SELECT @@GLOBAL.gtid_executed gtids");
  const executed = parseGtidSet(String(row?.["gtids"]));
  if (!containsGtidSet(gtids, executed))
    throw new Error(
      `the snapshot contains transactions that are not in its manifest: ${formatGtidSet(subtractGtidSet(executed, gtids))}`,
    );
  const rest = subtractGtidSet(gtids, executed);
  if (rest.size > 0) await server.query(`SET GLOBAL gtid_purged = '+${formatGtidSet(rest)}'`);
}

/**
 * Renames the volume's data directory to `partial` and deletes everything else, which belonged to the source
 * instance.
 * @throws Error if an earlier attempt has used the volume
 */
export async function takeOverSnapshotVolume(
  volume: string,
  partial: string,
  datadir = getVolumeDatadir(volume),
): Promise<void> {
  const names = await readdir(volume);
  if (names.includes(basename(partial)))
    throw new Error(
      "an interrupted restore has already modified this volume. The next attempt will recreate it from the snapshot",
    );
  const others = names.filter((name) => name !== LOST_AND_FOUND_DIRECTORY);
  if (datadir === volume) {
    await mkdir(partial, { mode: 0o750 });
    for (const name of others) await rename(join(volume, name), join(partial, name));
    return;
  }
  await rename(datadir, partial);
  for (const name of others) await rm(join(volume, name), { recursive: true, force: true });
}

/** Belongs to the file system and is readable only by root. */
export const LOST_AND_FOUND_DIRECTORY = "lost+found";

/** Moves a snapshot's data to `partial` if both are on the same volume, and copies it otherwise. */
export async function restoreSnapshotData(
  partial: string,
  { data, snapshot }: { readonly data: string; readonly snapshot: string },
  work: {
    readonly mysqld: JobMysqldConfig;
    readonly manifest: Pick<BackupManifest, "options" | "gtids">;
    readonly progress: JobProgressTracker;
  },
): Promise<void> {
  const { mysqld, manifest, progress } = work;
  if (snapshot === data) {
    await takeOverSnapshotVolume(data, partial);
    return runCrashRecovery(mysqld, partial, manifest);
  }
  const datadir = getVolumeDatadir(snapshot);
  await runCrashRecovery(mysqld, datadir, manifest);
  const entries = await listDataDirectory(datadir);
  progress.startPhase(
    "copying",
    entries.reduce((sum, { bytes }) => sum + bytes, 0),
  );
  await mkdir(partial, { mode: 0o750 });
  for (const { name, bytes, isDirectory } of entries) {
    if (isDirectory) await mkdir(join(partial, name), { mode: 0o750 });
    else await copyFile(join(datadir, name), join(partial, name), constants.COPYFILE_FICLONE);
    progress.addBytes(bytes);
  }
}
