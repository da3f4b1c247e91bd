/**
 * Caches each cluster's archive progress and the backups that the archive depends on. Metrics read this cache
 * because the status is written rarely, while the lag grows continuously.
 */
import type { ClusterStatus } from "../../core/run/status/facts";
import type { ObservedArchiver } from "../../core/run/observedBackups";
import { getArchivedUntilMs } from "./lag";
import { getStateIfRecoveryWindowKnown } from "./state";

interface ArchiveProgress {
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
  /** The recovery window in Unix time. Absent if nothing can be restored yet. */
  readonly fromSeconds?: number;
  readonly toSeconds?: number;
}

export class ArchiveProgressCache {
  private readonly entries = new Map<string, ArchiveProgress>();

  /** `before` is the backup section of the cluster's stored status. */
  update(cluster: string, archive: ObservedArchiver | undefined, before: ClusterStatus["backup"]): void {
    if (!archive) return void this.entries.delete(cluster);
    const needs = archive.state?.needs ?? this.entries.get(cluster)?.needs;
    const { from, to } = getStateIfRecoveryWindowKnown(archive.state) ?? {
      from: before?.restorableFrom,
      to: before?.restorableTo,
    };
    this.entries.set(cluster, {
      ...(from !== undefined && { fromMs: Date.parse(from) }),
      ...(to !== undefined && { toMs: Date.parse(to) }),
      ...(!archive.rests && { reachedMs: getArchivedUntilMs(archive, before) ?? archive.sinceMs }),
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
    return [...this.entries].map(([cluster, { fromMs, toMs, reachedMs: reached }]) => ({
      cluster,
      ...(reached !== undefined && { lagSeconds: Math.max(0, now.getTime() - reached) / 1_000 }),
      ...(fromMs !== undefined && { fromSeconds: fromMs / 1_000 }),
      ...(toMs !== undefined && { toSeconds: toMs / 1_000 }),
    }));
  }
}
