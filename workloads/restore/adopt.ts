/**
 * Bootstraps a cluster from a volume created from a user's VolumeSnapshot (spec.storage.dataSource). The
 * snapshot may be of a Porpoise instance or of any MySQL server that keeps its data in one file system.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { AdoptSnapshotConfig } from "../../api/wire/snapshots";
import type { RestoredAccounts } from "../../api/wire/backups";
import type { GtidText } from "../../api/mysql/gtid";
import { isDatadirEncrypted } from "../../lib/keyring/volume";
import { assertMayCopyFiles } from "../job/plainFiles";
import { listDataDirectory } from "../repository/backups/tar";
import { buildJobMysqldConfig, readMysqldBinaryVersion } from "../job/mysqld";
import { commitRestoredDatadir, readRestoreMarker, getPartialDatadir } from "../dataDirectory/restoreMarker";
import { decideAccountLocks } from "../../api/plan/copiedAccounts";
import { chooseApplication } from "../dataDirectory/restoredApplication";
import { inspectDataDirectory } from "../dataDirectory/inspectData";
import { resolveRestoreDestination } from "../dataDirectory/target";
import type { BackupJobDependencies } from "../job/dependencies";
import { getVolumeDatadir, runCrashRecovery, takeOverSnapshotVolume } from "../dataDirectory/snapshotVolume";
import { reviewRestoredData } from "../dataDirectory/reviewData";

export interface AdoptedVolumeResult extends RestoredAccounts {
  readonly path: string;
  readonly gtids: GtidText;
  readonly version: string;
  readonly dataBytes: number;
  /** The accounts that can still log in, as user@host. */
  readonly accounts: readonly string[];
}

/**
 * The data dictionary, which identifies a data directory of MySQL 8.0 or newer whatever the folder is called.
 */
const DICTIONARY = "mysql.ibd";
/** Third-party images keep the data directory up to two levels deep. */
const MAX_SEARCH_DEPTH = 2;

/** Recovers the data in place, unless an earlier attempt has already done so. */
export async function adoptSnapshotVolume(
  config: AdoptSnapshotConfig,
  dependencies: Pick<BackupJobDependencies, "progress" | "signal">,
): Promise<AdoptedVolumeResult> {
  const { data, options, snapshot } = config;
  const target = resolveRestoreDestination({ data });
  const path = `VolumeSnapshot ${snapshot}`;
  const mysqld = buildJobMysqldConfig(config, dependencies.signal, dependencies.progress);
  const summary = { path, version: await readMysqldBinaryVersion(mysqld) };
  const done = await readRestoreMarker(target, dependencies.progress);
  if (done?.path === path)
    return {
      ...summary,
      gtids: done.gtids,
      dataBytes: 0,
      accounts: done.accounts ?? [],
      locks: done.locks,
      application: done.application,
    };
  const partial = getPartialDatadir(target);
  const datadir = await locateDataDirectory(data);
  if (datadir === undefined)
    throw new Error(`${path} contains no data directory of MySQL 8.0 or newer: ${DICTIONARY} was not found`);
  assertMayCopyFiles({ name: path, isEncrypted: await isDatadirEncrypted(datadir) }, config);
  dependencies.progress.startPhase("checking");
  await takeOverSnapshotVolume(data, partial, datadir);
  await runCrashRecovery(mysqld, partial, { options });
  const { gtids, accounts, grants } = await inspectDataDirectory(mysqld, partial, options, (server) =>
    reviewRestoredData(server, config, options, dependencies.progress),
  );
  const restored = {
    ...decideAccountLocks(config, { accounts }),
    application: chooseApplication(grants, undefined),
  };
  const dataBytes = (await listDataDirectory(partial)).reduce((sum, { bytes }) => sum + bytes, 0);
  await commitRestoredDatadir(target, {
    path,
    clusterId: "",
    gtids,
    ...restored,
    warnings: dependencies.progress.warnings,
  });
  return { ...summary, gtids, dataBytes, ...restored };
}

/** Tries the standard location first, because a Porpoise volume may also hold data that was set aside. */
async function locateDataDirectory(volume: string): Promise<string | undefined> {
  const own = getVolumeDatadir(volume);
  return (await findData(own, 0)) ?? findData(volume);
}

/** Finds a folder with a data dictionary, checking each folder before its subfolders. */
async function findData(folder: string, depth = MAX_SEARCH_DEPTH): Promise<string | undefined> {
  const names = await readdir(folder).catch((): string[] => []); // A file, or a folder that only root may read.
  if (names.includes(DICTIONARY)) return folder;
  if (depth === 0) return undefined;
  for (const name of names.sort()) {
    const found = await findData(join(folder, name), depth - 1);
    if (found !== undefined) return found;
  }
  return undefined;
}
