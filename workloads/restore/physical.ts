/**
 * Restores a physical backup into a data directory and optionally replays archived binary logs up to a
 * target. A restore succeeds only after mysqld has opened the data and found exactly the transactions in the
 * manifest or replay plan.
 */
import { rm, statfs } from "node:fs/promises";
import type { RestoreJobConfig, RestoredAccounts, RestoredDataMarker } from "../../api/wire/backups";
import { formatGtidSet, parseGtidSet, type GtidText } from "../../api/mysql/gtid";
import {
  authenticateManifest,
  readBackupKeys,
  selectBackupKey,
  type BackupKeys,
} from "../repository/catalog/backupKeys";
import { measureDirectoryBytes } from "../../utils/diskUsage";
import { findRestoreIncompatibility } from "../repository/catalog/restorable";
import { REPLAY_BATCH_BYTES, getReplayLogDirectory, replayBinlogs } from "./replay/replay";
import { findMissingCommits } from "./replay/archiveLag";
import { planBinlogReplay, type PlannedBinlogReplay } from "./replay/planReplay";
import { assertDataKeyMatches } from "../dataDirectory/encryptionKeyCheck";
import { restoreDataDirectory } from "../repository/transfer/indexedBackup";
import {
  readBackupManifest,
  type StoredPhysicalBackup,
  assertBackupPartsStored,
} from "../repository/backups/storedBackups";
import { findBackupToRestore } from "./chooseBackup";
import { buildJobMysqldConfig, readMysqldBinaryVersion, type JobMysqldConfig } from "../job/mysqld";
import {
  commitRestoredDatadir,
  readRestoreMarker,
  reopenRestoredDatadir,
  getPartialDatadir,
} from "../dataDirectory/restoreMarker";
import { decideAccountLocks } from "../../api/plan/copiedAccounts";
import { chooseApplication } from "../dataDirectory/restoredApplication";
import { inspectDataDirectory } from "../dataDirectory/inspectData";
import { createByteRateLimiter } from "../job/rateLimiter";
import {
  assertVolumeEmpty,
  RESERVED_VOLUME_FRACTION,
  resolveRestoreDestination,
} from "../dataDirectory/target";
import type { BackupJobDependencies } from "../job/dependencies";
import { restoreSnapshotData } from "../dataDirectory/snapshotVolume";
import { getBackupDataOptions } from "../repository/catalog/options";
import type { DataOptions } from "../../api/mysql/dataOptions";
import { findOptionDifferences, reviewRestoredData } from "../dataDirectory/reviewData";
import { reportFindings, type DataFinding } from "../job/differences";
import { assertMayCopyFiles } from "../job/plainFiles";
import { splitIntoOptionRuns } from "./replay/optionRuns";

export interface PhysicalRestoreResult extends StoredPhysicalBackup, RestoredAccounts {
  readonly gtids: GtidText;
  /** The source's options at the restored point in time. */
  readonly dataOptions: DataOptions;
  /** For a point-in-time recovery, the commit time of the last transaction. */
  readonly restoredTo?: string;
}

export interface RestorePlan extends PhysicalRestoreResult {
  /** The binary logs to replay after the backup. Absent if only the backup is restored. */
  readonly binlogReplay?: PlannedBinlogReplay;
}

/**
 * Fills the volume unless an earlier attempt has done so. After a failure the volume is empty, unless it was
 * created from a snapshot or the Job was terminated, in which case the next attempt continues.
 */
export async function restorePhysicalBackup(
  config: RestoreJobConfig,
  dependencies: BackupJobDependencies,
): Promise<PhysicalRestoreResult> {
  const keys = await readBackupKeys(config);
  const target = resolveRestoreDestination(config);
  if (config.beside === true) await reopenRestoredDatadir(target);
  const marker = await readRestoreMarker(target, dependencies.progress);
  if (marker?.asked !== undefined && marker.asked === serialiseRequest(config))
    return readEarlierResult(marker, dependencies);
  const plan = await planRestore(config, { dependencies, keys });
  if (marker?.path === plan.path && marker.asked === undefined && config.to === undefined)
    return { ...plan, accounts: marker.accounts, locks: marker.locks, application: marker.application };
  const partial = getPartialDatadir(target);
  if (!isSnapshotVolume(config)) await removeLeftovers(partial, config);
  const mysqld = buildJobMysqldConfig(config, dependencies.signal, dependencies.progress);
  try {
    await assertSuitable(plan, mysqld, config);
    await reviewRestorePlan(plan, config, dependencies.progress);
    const accounts = await restoreAndVerify(partial, plan, { config, dependencies, keys, mysqld });
    const { path, manifest, gtids, restoredTo } = plan;
    const { clusterId } = manifest;
    await commitRestoredDatadir(target, {
      path,
      clusterId,
      gtids,
      restoredTo,
      ...accounts,
      warnings: dependencies.progress.warnings,
      dataOptions: plan.dataOptions,
      asked: serialiseRequest(config),
    });
    return { ...plan, ...accounts };
  } catch (error) {
    dependencies.signal.throwIfAborted();
    // On a snapshot's own volume the folder tells the next attempt that the volume has been used.
    if (!isSnapshotVolume(config)) await rm(partial, { recursive: true, force: true });
    throw error;
  }
}

/** @throws Error if the data is unencrypted or needs another key, or will differ in a way that the user has not accepted */
export async function reviewRestorePlan(
  plan: RestorePlan,
  config: RestoreJobConfig,
  progress: BackupJobDependencies["progress"],
): Promise<void> {
  assertMayCopyFiles(
    { name: `backup ${plan.path}`, isEncrypted: plan.manifest.closedBy !== undefined },
    config,
  );
  await assertDataKeyMatches(plan.path, plan.manifest, config.encryption);
  const findings = [
    ...findUnarchivedCommits(plan, config),
    ...findOptionDifferences(plan.dataOptions, config),
  ];
  reportFindings(findings, config, progress);
}

const findUnarchivedCommits = (plan: RestorePlan, config: RestoreJobConfig): DataFinding[] =>
  findMissingCommits(config, parseGtidSet(plan.gtids), plan.binlogReplay?.archive.lastCheckpoint);

/** A transaction that is skipped, or is known to be missing, may have withdrawn an account. */
const restoresLatestState = (plan: RestorePlan, config: RestoreJobConfig): boolean =>
  config.to?.latest === true &&
  config.skipGtids === undefined &&
  findUnarchivedCommits(plan, config).every(({ kind }) => kind === undefined);

export function assertRestoredGtids(gtids: GtidText, plan: RestorePlan): void {
  if (gtids !== plan.gtids)
    throw new Error(
      `the restored data contains ${gtids || "no transactions"}, but it should contain ${plan.gtids}`,
    );
}

const isSnapshotVolume = ({ snapshot, data }: RestoreJobConfig): boolean => snapshot === data;

/** Removes what a killed attempt left and this one cannot use, such as binary logs, because it needs the space. */
async function removeLeftovers(partial: string, { beside, data, snapshot }: RestoreJobConfig): Promise<void> {
  for (const left of [getReplayLogDirectory(partial), ...(snapshot === undefined ? [] : [partial])])
    await rm(left, { recursive: true, force: true });
  if (beside !== true) await assertVolumeEmpty(data);
}

interface StoreAccess {
  readonly dependencies: BackupJobDependencies;
  readonly keys: BackupKeys;
}

interface RestoreAttempt extends StoreAccess {
  readonly config: RestoreJobConfig;
  readonly mysqld: JobMysqldConfig;
}

/** @throws Error if the restored data does not match the plan */
async function restoreAndVerify(
  partial: string,
  plan: RestorePlan,
  work: RestoreAttempt,
): Promise<RestoredAccounts> {
  const { config, dependencies, mysqld } = work;
  await assertBackupPartsStored(dependencies.store, plan.path, plan.manifest);
  await restoreBaseData(partial, plan, work);
  const throttle = createByteRateLimiter(config.bytesPerSecond, dependencies.signal);
  if (plan.binlogReplay)
    await replayBinlogs(partial, {
      ...plan.binlogReplay,
      assumedOptions: config.options,
      mysqld,
      dependencies,
      throttle,
      request: config,
    });
  dependencies.progress.startPhase("checking");
  const { gtids, accounts, grants } = await inspectDataDirectory(
    mysqld,
    partial,
    plan.dataOptions,
    (server) => reviewRestoredData(server, config, plan.dataOptions, dependencies.progress),
  );
  assertRestoredGtids(gtids, plan);
  return {
    ...decideAccountLocks(config, { accounts, isLatest: restoresLatestState(plan, config) }),
    application: chooseApplication(grants, config.sourceApplication),
  };
}

async function restoreBaseData(partial: string, plan: RestorePlan, work: RestoreAttempt): Promise<void> {
  const { config, dependencies, mysqld } = work;
  const { data, snapshot } = config;
  const { manifest } = plan;
  const { snapshot: snapshotName } = manifest;
  if ((snapshot === undefined) !== (snapshotName === undefined))
    throw new Error(
      snapshotName === undefined
        ? `${plan.path} is not a snapshot backup, but the volume was created from a snapshot`
        : `${plan.path} is a snapshot backup (VolumeSnapshot ${snapshotName}). Restore it by the name of its MySQLBackup, or set spec.storage.dataSource on a new cluster`,
    );
  if (snapshot !== undefined)
    return restoreSnapshotData(
      partial,
      { data, snapshot },
      {
        mysqld,
        manifest: { ...manifest, options: getBackupDataOptions(manifest, config.options) },
        progress: dependencies.progress,
      },
    );
  const throttle = createByteRateLimiter(config.bytesPerSecond, dependencies.signal);
  const key = selectBackupKey(work.keys, manifest);
  await restoreDataDirectory(partial, plan, { ...dependencies, key, throttle });
}

/**
 * Identifies a point-in-time request, so that a retry does not plan again against an archive that has grown
 * since.
 */
const serialiseRequest = ({ path, clusterId, to, skipGtids }: RestoreJobConfig): string | undefined =>
  to && JSON.stringify({ path, clusterId, to, skipGtids });

async function readEarlierResult(
  marker: RestoredDataMarker,
  { store }: BackupJobDependencies,
): Promise<PhysicalRestoreResult> {
  const { path, gtids, restoredTo, accounts, locks, application } = marker;
  const manifest = await readBackupManifest(store, path);
  if (manifest === undefined)
    throw new Error(`the data was restored, but backup ${path} has since been deleted`);
  const { dataOptions = manifest.options } = marker;
  return {
    path,
    manifest,
    gtids,
    accounts,
    locks,
    application,
    dataOptions,
    ...(restoredTo !== undefined && { restoredTo }),
  };
}

export async function planRestore(
  config: RestoreJobConfig,
  { dependencies, keys }: StoreAccess,
): Promise<RestorePlan> {
  const { store, signal } = dependencies;
  if (config.to) {
    const serverVersion = await readMysqldBinaryVersion(buildJobMysqldConfig(config, signal));
    const binlogReplay = await planBinlogReplay(config, { store, ...keys, signal, serverVersion });
    const { base, gtids, restoredTo } = binlogReplay.plan;
    const restorePlan = {
      ...base,
      binlogReplay,
      dataOptions:
        splitIntoOptionRuns(binlogReplay.plan, config.options).at(-1)?.options ??
        getBackupDataOptions(base.manifest, config.options),
      gtids: formatGtidSet(gtids),
    };
    return { ...restorePlan, ...(restoredTo !== undefined && { restoredTo }) };
  }
  const found = await findBackupToRestore(store, config);
  const { path, manifest } = found;
  authenticateManifest(path, manifest, keys);
  return {
    ...found,
    dataOptions: getBackupDataOptions(manifest, config.options),
    gtids: formatGtidSet(parseGtidSet(manifest.gtids)),
  };
}

async function assertSuitable(
  { path, manifest, binlogReplay }: RestorePlan,
  mysqld: JobMysqldConfig,
  config: RestoreJobConfig,
): Promise<void> {
  const { data, beside = false } = config;
  const { bavail, blocks, bsize } = await statfs(data);
  // What an earlier attempt left is either used or deleted.
  const leftoverBytes = await measureDirectoryBytes(getPartialDatadir(resolveRestoreDestination(config)));
  const problem = findRestoreIncompatibility(path, manifest, {
    version: await readMysqldBinaryVersion(mysqld),
    freeBytes: isSnapshotVolume(config) ? Infinity : bavail * bsize + leftoverBytes,
    // A live server on the same volume keeps writing during the restore.
    reservedBytes:
      (beside ? RESERVED_VOLUME_FRACTION * blocks * bsize : 0) +
      (binlogReplay && binlogReplay.plan.segments.length > 0 ? 2 * REPLAY_BATCH_BYTES : 0),
  });
  if (problem !== undefined) throw new Error(problem);
}
