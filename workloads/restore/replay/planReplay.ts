/** Reads a cluster's backups and archive from the store and plans a point-in-time recovery with them. */
import { setTimeout as sleep } from "node:timers/promises";
import type { RestoreJobConfig, RestoreTarget } from "../../../api/wire/backups";
import { computeBackoffMs } from "../../../utils/backoff";
import { getErrorMessage } from "../../../utils/errorMessage";
import { parseGtidSet } from "../../../api/mysql/gtid";
import { compareSeries } from "../../../api/mysql/versions";
import { InvalidSegmentError } from "../../repository/archive/segments";
import { authenticateManifest, type BackupKeys } from "../../repository/catalog/backupKeys";
import { BackupKeyError } from "../../repository/catalog/encryption";
import { isSingleBackupPath, describeMissingBackupParts } from "../../repository/catalog/layout";
import { InvalidManifestError } from "../../repository/catalog/manifest";
import { openBaseForRestore, UnrestorableDifferentialError } from "../../repository/differential/base";
import {
  listBaseBackupPaths,
  listStoreObjects,
  readBackupManifest,
  type StoredPhysicalBackup,
} from "../../repository/backups/storedBackups";
import { resolveHistoryFolder } from "../chooseBackup";
import type { BackupObjectStore } from "../../store/store";
import { ARCHIVE_WAIT_MS, mustWaitForArchive } from "./archiveLag";
import {
  planPointInTimeRecovery,
  type PointInTimeRecoveryPlan,
  type BaseBackupCandidates,
  type UnusableBackup,
} from "./plan";
import { openBinlogArchive, type StoredBinlogArchive } from "../../repository/archive/storedArchive";

export interface PlannedBinlogReplay {
  readonly plan: PointInTimeRecoveryPlan;
  readonly archive: StoredBinlogArchive;
}

interface StoreAccess extends BackupKeys {
  readonly store: BackupObjectStore;
  readonly signal: AbortSignal;
  /** The version of the mysqld that will open the backup. */
  readonly serverVersion?: string;
}

/** A store sends no events. The archiver usually answers a request at once, but each poll lists the archive. */
const POLL_BACKOFF = { initialMs: 100, maxMs: 2_000 };

/**
 * Only reads from the store. @throws Error explaining why the target is unreachable and what can be restored
 * instead
 */
export async function planBinlogReplay(
  config: RestoreJobConfig,
  access: StoreAccess,
): Promise<PlannedBinlogReplay> {
  // A search may come across a damaged manifest that the target does not need. If it does need it, that is a gap.
  for (const damaged: number[] = []; ;) {
    try {
      return await planWithoutSegments(config, access, damaged);
    } catch (error) {
      const invalid = [error, (error as Error).cause].find((one) => one instanceof InvalidSegmentError);
      if (invalid === undefined || damaged.includes(invalid.segmentNumber)) throw error;
      damaged.push(invalid.segmentNumber);
    }
  }
}

async function planWithoutSegments(
  config: RestoreJobConfig,
  access: StoreAccess,
  damaged: readonly number[],
): Promise<PlannedBinlogReplay> {
  const { path = config.clusterId ?? "", to, skipGtids = "" } = config;
  if (path === "") throw new Error("a restore requires either a backup path or a cluster ID");
  const folder = await resolveHistoryFolder(access.store, path);
  const open = () => openBinlogArchive(access.store, folder, access, damaged);
  const archive = await waitForArchive(config, open, access);
  if (archive.segmentNumbers.length === 0 && archive.lastCheckpoint === undefined)
    throw new Error(
      `the store has no archived binary logs of cluster ${folder}, so point-in-time recovery is not possible. Remove "to" to restore only a backup`,
    );
  const lastDamaged = Math.max(0, ...damaged);
  if (targetsEndOfArchive(to) && lastDamaged > (archive.segmentNumbers.at(-1) ?? 0))
    throw new Error(
      `the manifest of binary log segment ${lastDamaged}, at the end of the archive, is damaged. Specify a time or a GTID instead of latest`,
    );
  const candidates = await listCandidates(path, folder, access);
  const request = { to: to ?? {}, skipGtids: parseGtidSet(skipGtids) };
  const plan = await planPointInTimeRecovery(archive, candidates, request);
  plan.segments.forEach(archive.verifySegment);
  if (targetsEndOfArchive(to)) archive.verifyArchiveEnd();
  const missing = archive.describeMissingData(plan.segments);
  if (missing.length > 0)
    throw new Error(`the binary log archive is incomplete: ${missing.slice(0, 5).join("; ")}`);
  return { plan, archive };
}

/** Without an explicit target, missing segments at the end of the archive would go unnoticed. */
const targetsEndOfArchive = ({ time, gtid, beforeGtid }: RestoreTarget = {}): boolean =>
  [time, gtid, beforeGtid].every((one) => one === undefined);

/**
 * Opens the archive once it has reached the target or the wait has timed out. In the latter case,
 * planning reports how far the archive reaches.
 */
async function waitForArchive(
  config: RestoreJobConfig,
  open: () => Promise<StoredBinlogArchive>,
  { signal }: StoreAccess,
): Promise<StoredBinlogArchive> {
  const begun = Date.now();
  for (let polls = 0; ; polls += 1) {
    const archive = await open();
    const isBehind = mustWaitForArchive(config, archive.lastCheckpoint, begun);
    if (!isBehind || Date.now() - begun > ARCHIVE_WAIT_MS) return archive;
    await sleep(computeBackoffMs(POLL_BACKOFF, polls), undefined, { signal });
  }
}

/** Lists the named backup, or all of the cluster's backups. */
async function listCandidates(
  path: string,
  folder: string,
  access: StoreAccess,
): Promise<BaseBackupCandidates> {
  if (isSingleBackupPath(path)) return { paths: [path], read: (one) => readBackup(one, access) };
  const read = async (one: string): Promise<StoredPhysicalBackup | UnusableBackup> => {
    const found = await readBackup(one, access);
    if ("problem" in found) return found;
    const { version, snapshot } = found.manifest;
    if (compareSeries(version, access.serverVersion ?? version) > 0)
      return { problem: `backup ${one} is from MySQL ${version} and needs a cluster of that release series` };
    // A snapshot cannot be chosen here, because its volume must be mounted before the Job starts.
    if (snapshot === undefined) return found;
    return {
      problem: `backup ${one} is a volume snapshot, which must be restored by the name of its MySQLBackup`,
    };
  };
  return { paths: await listBaseBackupPaths(access.store, folder), read };
}

/** Returns a problem instead of throwing, because an older backup may still be usable. */
async function readBackup(
  path: string,
  { store, ...keys }: StoreAccess,
): Promise<StoredPhysicalBackup | UnusableBackup> {
  try {
    const manifest = await readBackupManifest(store, path);
    if (manifest === undefined) return { problem: `${path} has no manifest, so it is not a backup` };
    const key = authenticateManifest(path, manifest, keys);
    const missing = describeMissingBackupParts(path, manifest, await listStoreObjects(store, path));
    if (missing.length > 0) return { problem: `backup ${path} is incomplete: ${missing.join("; ")}` };
    await openBaseForRestore({ path, manifest }, { store, key });
    return { path, manifest };
  } catch (error) {
    if (error instanceof UnrestorableDifferentialError) return { problem: error.message };
    if (error instanceof InvalidManifestError || error instanceof BackupKeyError)
      return { problem: `backup ${path} cannot be used: ${getErrorMessage(error)}` };
    throw error;
  }
}
