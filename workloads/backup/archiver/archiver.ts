/**
 * The binary log archiver, which copies a cluster's committed transactions to a store across failovers. After
 * any failure it reports the error, waits, and resumes from the state in the store.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { formatGtidSet } from "../../../api/mysql/gtid";
import type { ArchiverConfig } from "../../../api/wire/archive";
import { BACKUP_POLL_INTERVAL_MS, type ArchiveState } from "../../../api/wire/archiveState";
import { getErrorMessage } from "../../../lib/errorMessage";
import {
  computeRecoveryWindow,
  type BaseBackup,
  type RecoveryWindow,
} from "../../../api/plan/recoveryWindow";
import { computeBackoffMs } from "../../../lib/backoff";
import { readBackupKey } from "../catalog/encryption";
import { openBinlogArchive, type StoredBinlogArchive } from "../replay/storedArchive";
import { openBackupStore } from "../store/open";
import type { BackupObjectStore } from "../store/store";
import { getGtidsAfterSegment, type ArchiveStartPoint } from "./startPoint";
import { CommittedGtidPoller } from "./committedGtidPoller";
import { ArchiveContinuityCheck } from "./continuity";
import { ForeignBackupDetector } from "./foreignBackups";
import { ArchiveGapFiller } from "./gapFiller";
import { BinlogSegmentStore } from "./segments";
import { ArchiveSession } from "./session";
import { readPrimaryGtidSnapshot } from "./source";
import { TransactionSpool } from "./spool";
import {
  BaseBackupCache,
  buildArchiveOutline,
  readArchiveProgress,
  type ArchiveProgress,
} from "./archiveProgress";
import { pruneArchive } from "./prune";

const RETRY_BACKOFF = { initialMs: 1_000, maxMs: 30_000 };
const PRUNE_INTERVAL_MS = 3_600_000;

export interface ArchiverDependencies {
  /** Aborts when the process is terminated. */
  readonly signal: AbortSignal;
  reportState(state: ArchiveState): Promise<void>;
}

/**
 * Resolves after the signal aborts, once everything committed until then is archived or archiving has failed.
 */
export async function runArchiver(config: ArchiverConfig, dependencies: ArchiverDependencies): Promise<void> {
  const archiver = new Archiver(config, dependencies);
  const { signal } = dependencies;
  for (let failures = 0; !signal.aborted;) {
    const rounds = await archiver.attempt();
    failures = rounds > 0 ? 0 : failures + 1;
    await sleep(computeBackoffMs(RETRY_BACKOFF, failures), undefined, { signal }).catch(() => undefined);
  }
}

class Archiver {
  private progress: ArchiveProgress = { bytes: 0 };
  private readonly backups = new BaseBackupCache();
  private bases: readonly BaseBackup[] = [];
  private basesAt = -Infinity;
  private prunedAt = -Infinity;
  private readonly foreign = new ForeignBackupDetector();
  private readonly continuity: ArchiveContinuityCheck;
  private readonly gapFiller: ArchiveGapFiller;

  constructor(
    private readonly config: ArchiverConfig,
    private readonly around: ArchiverDependencies,
  ) {
    this.continuity = new ArchiveContinuityCheck(config);
    this.gapFiller = new ArchiveGapFiller(config);
  }

  /** Archives until an error occurs, and reports that error. @returns the number of successful rounds */
  async attempt(): Promise<number> {
    const { config, around: dependencies } = this;
    let rounds = 0;
    let [session, spool, segments]: [ArchiveSession?, TransactionSpool?, BinlogSegmentStore?] = [];
    let checked: CommittedGtidPoller | undefined;
    try {
      const key = await readBackupKey(config.key);
      const store = await openBackupStore(config.store);
      segments = new BinlogSegmentStore(store, config.clusterId, key);
      // Check that a primary exists before listing a store that may hold thousands of objects.
      await readPrimaryGtidSnapshot(config);
      const common = { pieces: segments, key, signal: dependencies.signal };
      let startPoint: ArchiveStartPoint;
      do {
        this.progress = await readArchiveProgress(segments);
        await this.readBases(store);
        // Query the primary after reading the store, because another archiver may have been writing until
        // now.
        checked?.close();
        checked = await CommittedGtidPoller.open(config);
        startPoint = await this.continuity.findStartPoint(this.progress.last, this.bases);
      } while (await this.gapFiller.fill(common, this.progress, startPoint));
      spool = await TransactionSpool.open(config.scratch);
      session = await ArchiveSession.begin({ ...common, where: config, spool }, this.progress, startPoint);
      // A connection that has lasted since the check proves that the session reads the server that was checked.
      checked.assertSameServer(session.serverUuid);
      await checked.refresh();
      checked.close();
      for (let isLast = false; !isLast; rounds += 1) {
        isLast = dependencies.signal.aborted;
        // The first round immediately stores the backlog from before this attempt.
        await session.runRound(rounds === 0 ? 0 : config.intervalMs);
        this.progress = session.standing;
        await this.runMaintenance(store, segments, key);
        session.standing = this.progress;
        await this.reportState();
      }
    } catch (error) {
      await this.reportState(getErrorMessage(error));
    } finally {
      checked?.close();
      session?.close();
      // If the store is failing, that error has already been reported.
      await segments?.marks.flush().catch(() => undefined);
      await spool?.close();
    }
    return rounds;
  }

  private async runMaintenance(
    store: BackupObjectStore,
    segments: BinlogSegmentStore,
    key: Buffer | undefined,
  ): Promise<void> {
    const now = performance.now();
    if (now - this.basesAt > BACKUP_POLL_INTERVAL_MS) await this.readBases(store);
    const open = (): Promise<StoredBinlogArchive> => openBinlogArchive(store, this.config.clusterId, key);
    await this.foreign.check(this.bases, this.progress, this.getRetentionStart(), open);
    if (now - this.prunedAt < PRUNE_INTERVAL_MS) return;
    const oldest = this.window().needs[0];
    await pruneArchive(
      segments,
      this.progress,
      this.bases.find(({ path }) => path === oldest),
    );
    this.progress = await readArchiveProgress(segments);
    this.prunedAt = now;
  }

  private async readBases(store: BackupObjectStore): Promise<void> {
    this.bases = await this.backups.read(store, this.config.clusterId);
    this.basesAt = performance.now();
  }

  private getRetentionStart(): Date {
    return new Date(Date.now() - this.config.keepMs);
  }

  private window(): RecoveryWindow {
    return computeRecoveryWindow(
      this.foreign.exclude(this.bases, this.progress),
      buildArchiveOutline(this.progress),
      this.getRetentionStart(),
    );
  }

  /** Never rejects: archiving continues even if its state cannot be reported. */
  private async reportState(problem?: string): Promise<void> {
    const { bytes, last } = this.progress;
    // An empty window would tell the controller that there is no gap and that every backup may be deleted.
    const hasReadStore = this.basesAt > -Infinity;
    const state = {
      ...(hasReadStore && this.window()),
      at: new Date().toISOString(),
      bytes,
      ...(last && { lastCommit: last.lastCommit, gtids: formatGtidSet(getGtidsAfterSegment(last)) }),
      ...(problem && { problem }),
    };
    await this.around.reportState(state).catch(() => undefined);
  }
}
