/**
 * Caches each cluster's archive progress and the backups that the archive depends on. Metrics read this cache
 * because the status is written rarely, while the lag grows continuously.
 */
import type { ClusterStatus } from "../../core/run/status/facts";
import type { ObservedArchiver } from "../../core/run/observedBackups";
import { computeArchiveLagLimitMs, getArchivedUntilMs } from "./lag";
import { getStateIfRecoveryWindowKnown } from "./state";

interface ArchiveProgress {
  readonly lagLimitMs: number;
  readonly fromMs?: number;
  readonly toMs?: number;
  /**
   * The time up to which every commit is archived or, if nothing is archived yet, when archiving should have
   * started. Absent while the cluster is stopped.
   */
  readonly reachedMs?: number;
  /** Store paths of the backups that the archive depends on. Absent until the archiver reports them. */
  readonly needs?: readonly string[];
}

export interface ArchiveMetrics {
  /** "namespace/name" */
  readonly cluster: string;
  readonly lagSeconds?: number;
  readonly lagLimitSeconds: number;
  /** The recovery window in Unix time. Absent if nothing can be restored yet. */
  readonly fromSeconds?: number;
  readonly toSeconds?: number;
}

export class ArchiveProgressCache {
  private readonly entries = new Map<string, ArchiveProgress>();

  /** `before` is the backup section of the cluster's stored status. */
  update(cluster: string, archive: ObservedArchiver | undefined, before: ClusterStatus["backup"]): void {
    if (!archive) return void this.entries.delete(cluster);
    const previous: Partial<ArchiveProgress> = this.entries.get(cluster) ?? {};
    const needs = archive.state?.needs ?? previous.needs;
    const { from, to } = getStateIfRecoveryWindowKnown(archive.state) ?? {
      from: before?.restorableFrom,
      to: before?.restorableTo,
    };
    // Before the first backup, a failing archiver reports no position, and the status stores none.
    const reachedMs = getArchivedUntilMs(archive, before) ?? previous.reachedMs ?? archive.sinceMs;
    this.entries.set(cluster, {
      lagLimitMs: computeArchiveLagLimitMs(archive),
      ...(from !== undefined && { fromMs: Date.parse(from) }),
      ...(to !== undefined && { toMs: Date.parse(to) }),
      ...(!archive.rests && { reachedMs }),
      ...(needs && { needs }),
    });
  }

  /**
   * Returns whether the recovery window depends on the backup at `path`, or undefined if the archiver has not
   * reported yet.
   */
  needsBackup(cluster: string, path: string): boolean | undefined {
    return this.entries.get(cluster)?.needs?.includes(path);
  }

  collectMetrics(now: Date): readonly ArchiveMetrics[] {
    return [...this.entries].map(([cluster, { fromMs, toMs, reachedMs: reached, lagLimitMs }]) => ({
      cluster,
      lagLimitSeconds: lagLimitMs / 1_000,
      ...(reached !== undefined && { lagSeconds: Math.max(0, now.getTime() - reached) / 1_000 }),
      ...(fromMs !== undefined && { fromSeconds: fromMs / 1_000 }),
      ...(toMs !== undefined && { toSeconds: toMs / 1_000 }),
    }));
  }
}
