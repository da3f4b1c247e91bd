/**
 * Caches each cluster's archive progress and the backups that the archive depends on. Metrics read this cache
 * because the status is written rarely, while the lag grows continuously.
 */
import { MAX_CLOCK_SKEW_MS } from "../../../api/plan/recoverable";
import { BACKUP_POLL_INTERVAL_MS, type ArchiveState } from "../../../api/wire/archiveState";
import type { ClusterStatus } from "../../core/reconciler/statusFacts";
import type { ObservedArchiver } from "../../core/reconciler/observedBackups";
import { computeArchiveLagLimitMs, getArchivedUntilMs, isArchiveBehind } from "./lag";
import { getStateIfRecoveryWindowKnown } from "./state";

/** Allows for a slow store, and for the clocks of the archiver and the controller to differ. */
const BACKUP_DISCOVERY_MS = 2 * BACKUP_POLL_INTERVAL_MS;

interface ArchiveProgress {
  readonly lagLimitMs: number;
  readonly fromMs?: number;
  readonly toMs?: number;
  /**
   * The time up to which every commit is archived or, if nothing is archived yet, when archiving should have
   * started. Absent while the cluster is stopped.
   */
  readonly archivedUntilMs?: number;
  /** The archiver's latest state that lists the backups on which the archive depends. */
  readonly report?: ArchiveState;
  /** The archiver is failing or behind, so the history may have forked without its knowledge. */
  readonly isStalled: boolean;
}

export interface ArchiveMetrics {
  /** "namespace/name" */
  readonly cluster: string;
  readonly lagSeconds?: number;
  readonly lagLimitSeconds: number;
  /** The recovery window in Unix time. Absent if nothing can be restored yet. */
  readonly windowStartSeconds?: number;
  readonly windowEndSeconds?: number;
}

/** With a clock that is ahead, the archiver would release backups too early, so no report counts. */
function selectReport(state?: ArchiveState, previous?: ArchiveState, now?: Date): ArchiveState | undefined {
  if (state?.needs === undefined) return previous;
  return now && Date.parse(state.at) > now.getTime() + MAX_CLOCK_SKEW_MS ? undefined : state;
}

const isArchiverStalled = (archive: ObservedArchiver, before: ClusterStatus["backup"], now?: Date): boolean =>
  archive.state?.problem !== undefined || (now !== undefined && isArchiveBehind(archive, before, now));

export class ArchiveProgressCache {
  private readonly entries = new Map<string, ArchiveProgress>();

  /** `before` is the backup section of the cluster's stored status. */
  update(
    cluster: string,
    archive: ObservedArchiver | undefined,
    before: ClusterStatus["backup"],
    now?: Date,
  ): void {
    if (!archive) return void this.entries.delete(cluster);
    const previous: Partial<ArchiveProgress> = this.entries.get(cluster) ?? {};
    const report = selectReport(archive.state, previous.report, now);
    const { from, to } = getStateIfRecoveryWindowKnown(archive.state) ?? {
      from: before?.restorableFrom,
      to: before?.restorableTo,
    };
    // Before the first backup, a failing archiver reports no position, and the status stores none.
    const archivedUntilMs =
      getArchivedUntilMs(archive, before) ?? previous.archivedUntilMs ?? archive.sinceMs;
    this.entries.set(cluster, {
      lagLimitMs: computeArchiveLagLimitMs(archive),
      ...(from !== undefined && { fromMs: Date.parse(from) }),
      ...(to !== undefined && { toMs: Date.parse(to) }),
      ...(!archive.isStopped && { archivedUntilMs }),
      ...(report && { report }),
      isStalled: isArchiverStalled(archive, before, now),
    });
  }

  /**
   * Returns whether the recovery window depends on the backup at `path`, or undefined if the archiver has not
   * reported yet, or is waiting for a base backup and may not have discovered this one.
   */
  needsBackup(cluster: string, path: string, endedMs: number): boolean | undefined {
    const { report, isStalled } = this.entries.get(cluster) ?? {};
    if (!report?.needs) return undefined;
    const isWaitingForBase = report.needs.length === 0 || report.gap !== undefined;
    // Only a window that reaches the archive's end tells retention which backups precede an unnoticed fork.
    if (isWaitingForBase && isStalled) return undefined;
    if (isWaitingForBase && endedMs > Date.parse(report.at) - BACKUP_DISCOVERY_MS) return undefined;
    return report.needs.includes(path);
  }

  collectMetrics(now: Date): readonly ArchiveMetrics[] {
    return [...this.entries].map(([cluster, { fromMs, toMs, archivedUntilMs, lagLimitMs }]) => ({
      cluster,
      lagLimitSeconds: lagLimitMs / 1_000,
      ...(archivedUntilMs !== undefined && {
        lagSeconds: Math.max(0, now.getTime() - archivedUntilMs) / 1_000,
      }),
      ...(fromMs !== undefined && { windowStartSeconds: fromMs / 1_000 }),
      ...(toMs !== undefined && { windowEndSeconds: toMs / 1_000 }),
    }));
  }
}
