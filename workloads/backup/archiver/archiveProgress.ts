/** The state of an archive and its base backups, which each attempt reads from the store and then updates. */
import type { ArchiveSegment, ArchiveCheckpoint } from "../../../api/wire/archive";
import { formatGtidSet, parseGtidSet, unionGtidSets, type GtidSet } from "../../../api/mysql/gtid";
import type { BaseBackup, BinlogArchiveOutline } from "../../../api/plan/recoveryWindow";
import { resolveBasePath } from "../catalog/layout";
import { InvalidManifestError } from "../catalog/manifest";
import { listBaseBackupPaths, readBackupManifest } from "../physical/storedBackups";
import type { BackupObjectStore } from "../store/store";
import { listSegmentNumbers, type BinlogSegmentStore } from "./segments";

export interface ArchiveProgress {
  /** The first and last segments of the newest consecutively numbered run. Absent if the archive is empty. */
  readonly first?: ArchiveSegment;
  readonly last?: ArchiveSegment;
  readonly reached?: ArchiveCheckpoint;
  /** The total size of the archive's folder. */
  readonly bytes: number;
}

/** @throws Error if the first or last segment has been modified */
export async function readArchiveProgress(segments: BinlogSegmentStore): Promise<ArchiveProgress> {
  const objects = await segments.list();
  const numbers = listSegmentNumbers(objects);
  const read = async (number: number | undefined): Promise<ArchiveSegment | undefined> =>
    number === undefined ? undefined : segments.readVerified(number);
  const [first, last] = await Promise.all([
    read(numbers.find((number, at) => number + numbers.length - 1 - at === numbers.at(-1))),
    read(numbers.at(-1)),
  ]);
  const reached = await segments.readCheckpoint(last);
  return { first, last, reached, bytes: objects.reduce((sum, { bytes }) => sum + bytes, 0) };
}

export const getGtidsBeforeSegment = ({ before, lost = "" }: ArchiveSegment): GtidSet =>
  unionGtidSets(parseGtidSet(before), parseGtidSet(lost));

/** Omits gaps before the first segment, because `begins` already covers them. */
export function buildArchiveOutline({ first, last, reached }: ArchiveProgress): BinlogArchiveOutline {
  const gaps = last?.gaps?.filter(({ number }) => number > (first?.number ?? 0)) ?? [];
  const begins = first ? formatGtidSet(getGtidsBeforeSegment(first)) : (reached?.gtids ?? "");
  return { begins, startedAt: first?.timeline?.startedAt, gaps, reached };
}

/** Returns the latest archived point in time, which is where a new gap would start. */
export function getLastArchivedTime({ last, reached }: ArchiveProgress): string | undefined {
  const isOfLast = reached !== undefined && reached.number === (last?.number ?? 0);
  return isOfLast && reached.at > (last?.lastCommit ?? "") ? reached.at : last?.lastCommit;
}

export const addSegmentToProgress = (
  progress: ArchiveProgress,
  segment: ArchiveSegment,
): ArchiveProgress => ({
  ...progress,
  first: progress.first ?? segment,
  last: segment,
  bytes: progress.bytes + segment.bytes,
});

interface CachedBackup extends BaseBackup {
  /** For a differential backup: the path of the full backup that it needs. */
  readonly fullBackupPath?: string;
}

/** Lists a cluster's complete backups, reading each manifest only once. */
export class BaseBackupCache {
  private known = new Map<string, CachedBackup>();

  /**
   * Returns the backups, oldest first. A differential backup whose full backup is gone is left out, so that the
   * segments after an older, restorable backup are not pruned on its account.
   */
  async read(store: BackupObjectStore, clusterId: string): Promise<readonly BaseBackup[]> {
    const found = new Map<string, CachedBackup>();
    for (const path of await listBaseBackupPaths(store, clusterId)) {
      const base = this.known.get(path) ?? (await readBase(store, path));
      if (base) found.set(path, base);
    }
    this.known = found;
    return [...found.values()].filter(
      ({ fullBackupPath }) => fullBackupPath === undefined || found.has(fullBackupPath),
    );
  }
}

/** @returns undefined if the manifest is missing or invalid, since such a backup cannot be restored */
async function readBase(store: BackupObjectStore, path: string): Promise<CachedBackup | undefined> {
  try {
    const manifest = await readBackupManifest(store, path);
    if (manifest === undefined) return undefined;
    const { gtids, begunAt, endedAt, lastTransaction, base } = manifest;
    const fullBackupPath = base && resolveBasePath(path, base.name);
    return { path, gtids, begunAt, endedAt, lastTransaction, fullBackupPath };
  } catch (error) {
    if (error instanceof InvalidManifestError) return undefined;
    throw error;
  }
}
