/**
 * Everything that the archiver does apart from storing segments: it checks the store, reports the recovery window
 * and prunes. It needs no MySQL server.
 */
import { randomUUID } from "node:crypto";
import { formatGtidSet } from "../../api/mysql/gtid";
import type { BaseBackup } from "../../api/plan/recoveryWindow";
import type { ArchiverConfig } from "../../api/wire/archive";
import type { ArchiveHolds } from "../../api/wire/archiveHolds";
import { BACKUP_POLL_INTERVAL_MS, type ArchiveState } from "../../api/wire/archiveState";
import { openBinlogArchive } from "../repository/archive/storedArchive";
import type { BackupObjectStore, StoredObject } from "../store/store";
import {
  listArchive,
  readArchiveProgress,
  type ArchiveProgress,
} from "../repository/archive/archiveProgress";
import { BaseBackupCache, type StoredBaseBackup } from "./baseBackups";
import { ForeignBackupDetector } from "./foreignBackups";
import { ArchiveHoleFinder } from "./holes";
import { planPruning, pruneArchive, removeLeftovers, selectObjectsToPrune } from "./prune";
import { reportRecoveryWindow } from "./report";
import type { BinlogSegmentStore } from "../repository/archive/segments";
import { getGtidsAfterSegment } from "../repository/archive/startPoint";

/** A check follows a round, which lasts up to an hour. With this interval, checks are at most an hour apart. */
const CHECK_INTERVAL_MS = 1_800_000;

export interface ArchiveClock {
  now(): Date;
  /** Measures intervals, and never jumps. */
  monotonicMs(): number;
}

export interface ArchiveStoreAccess {
  readonly store: BackupObjectStore;
  readonly segments: BinlogSegmentStore;
  readonly key?: Buffer;
}

export class ArchiveMaintenance {
  progress: ArchiveProgress = { bytes: 0 };
  /** Undefined until the store has been read. */
  private stored: readonly StoredBaseBackup[] | undefined;
  private basesReadAtMs = -Infinity;
  private checkedAtMs = -Infinity;
  /** `since` is fixed, so that pruning stays behind the window that was reported with the request. */
  private request: { readonly id: string; readonly since: Date } | undefined;
  private overdue: ArchiveState["overdue"];
  private readonly backups = new BaseBackupCache();
  private readonly foreign = new ForeignBackupDetector();
  private readonly holes = new ArchiveHoleFinder();

  constructor(
    private readonly config: Pick<ArchiverConfig, "clusterId" | "keepMs">,
    private readonly clock: ArchiveClock,
  ) {}

  /** The backups that can be restored, oldest first. */
  get bases(): readonly BaseBackup[] {
    return this.stored?.filter(({ isIntact }) => isIntact) ?? [];
  }

  /** Reads the store before a session begins. */
  async load(access: ArchiveStoreAccess): Promise<void> {
    await this.readSegments(access);
    await this.readBases(access);
  }

  /**
   * Takes over the session's progress after a round, and repeats the checks that are due.
   * @throws Error if the session must begin again, because the archive no longer ends with its last segment
   */
  async update(access: ArchiveStoreAccess, progress: ArchiveProgress): Promise<void> {
    this.progress = { ...progress, holes: this.progress.holes };
    const nowMs = this.clock.monotonicMs();
    const check =
      nowMs - this.checkedAtMs >= CHECK_INTERVAL_MS ? await this.checkSegments(access) : undefined;
    if (check || nowMs - this.basesReadAtMs > BACKUP_POLL_INTERVAL_MS) await this.readBases(access);
    const since = this.getRetentionStart();
    await this.detectForeignBackups(access, since);
    if (!check?.isComplete) return;
    const { from, overdue } = await this.planPruning(access, since, []);
    const hasWork = selectObjectsToPrune(check.objects, from).manifests.length > 0;
    this.request = hasWork ? (this.request ?? { id: randomUUID(), since }) : undefined;
    if (!hasWork) this.overdue = overdue;
    this.checkedAtMs = nowMs;
    await removeLeftovers(access.segments, check.objects);
  }

  /** Prunes if `holds` answers the current request. @throws Error like `update` */
  async prune(access: ArchiveStoreAccess, holds: ArchiveHolds | undefined): Promise<void> {
    const { request } = this;
    if (request === undefined || holds?.request !== request.id) return;
    this.request = undefined;
    // The archiver may share a node, and therefore a wrong clock, with the primary.
    const since = new Date(Math.min(request.since.getTime(), Date.parse(holds.at) - this.config.keepMs));
    await this.readBases(access);
    await this.detectForeignBackups(access, since);
    const { from, overdue } = await this.planPruning(access, since, holds.paths);
    this.overdue = overdue;
    if (from === 0) return;
    this.holes.recordPruning(from);
    await pruneArchive(access.segments, from);
    await this.checkSegments(access);
  }

  /** @param problem why archiving has stopped */
  buildState(problem?: string): ArchiveState {
    const { progress, stored, request, overdue } = this;
    const { bytes, last } = progress;
    return {
      // An empty window would tell the controller that there is no gap and that every backup may be deleted.
      ...(stored &&
        reportRecoveryWindow(this.foreign.exclude(stored, progress), progress, this.getRetentionStart())),
      at: this.clock.now().toISOString(),
      bytes,
      ...(last && { lastCommit: last.lastCommit, gtids: formatGtidSet(getGtidsAfterSegment(last)) }),
      ...(overdue && { overdue }),
      ...(problem ? { problem } : request && { pruneRequest: request.id }),
    };
  }

  /** Uses the earlier of this pod's time and the primary's, so that one wrong clock shortens nothing. */
  private getRetentionStart(): Date {
    const { reached, last } = this.progress;
    const primaryMs = Date.parse(reached?.at ?? last?.lastCommit ?? "") || 0;
    return new Date(Math.min(this.clock.now().getTime(), primaryMs) - this.config.keepMs);
  }

  private planPruning({ segments }: ArchiveStoreAccess, since: Date, heldPaths: readonly string[]) {
    const { progress, stored = [] } = this;
    const usable = this.foreign.exclude(this.bases, progress);
    return planPruning(segments, { progress, stored, usable, since, keepMs: this.config.keepMs, heldPaths });
  }

  private async checkSegments(access: ArchiveStoreAccess): Promise<SegmentCheck> {
    const expected = this.progress.last?.number ?? 0;
    const check = await this.readSegments(access);
    const found = this.progress.last?.number ?? 0;
    if (found !== expected)
      throw new Error(
        `the archive ends with binary log segment ${found} instead of ${expected}, so archiving resumes from there`,
      );
    return check;
  }

  private async readSegments({ segments }: ArchiveStoreAccess): Promise<SegmentCheck> {
    const listing = await listArchive(segments);
    const progress = await readArchiveProgress(segments, listing);
    const { holes, isComplete } = await this.holes.check(segments, listing);
    this.progress = { ...progress, holes };
    return { objects: listing.objects, isComplete };
  }

  private async readBases({ store }: ArchiveStoreAccess): Promise<void> {
    this.stored = await this.backups.read(store, this.config.clusterId);
    this.basesReadAtMs = this.clock.monotonicMs();
  }

  private detectForeignBackups({ store, key }: ArchiveStoreAccess, since: Date): Promise<void> {
    const open = () => openBinlogArchive(store, this.config.clusterId, key);
    return this.foreign.check(this.bases, this.progress, since, open);
  }
}

interface SegmentCheck {
  readonly objects: readonly StoredObject[];
  readonly isComplete: boolean;
}
