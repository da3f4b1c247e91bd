/**
 * How far the archive of each cluster is, for the metrics (a status is written seldom, and a lag grows by
 * itself), and which backups it needs.
 */
import type { Status } from "../../run/status/facts";
import type { FoundArchive } from "../../run/observedBackups";
import { reachedMs } from "./lag";
import { withWindow } from "./state";

interface Entry {
  readonly fromMs?: number;
  readonly toMs?: number;
  /**
   * Up to when it has all that was committed; before that, since when it is to run. Absent = the cluster is
   * stopped.
   */
  readonly reachedMs?: number;
  /** Paths in the store; absent = not known yet. */
  readonly needs?: readonly string[];
}

export interface ArchiveFigures {
  /** "namespace/name" */
  readonly cluster: string;
  readonly lagSeconds?: number;
  /** Unix times; absent = nothing can be restored yet. */
  readonly fromSeconds?: number;
  readonly toSeconds?: number;
}

export class ArchiveBook {
  private readonly entries = new Map<string, Entry>();

  /** `before`: what its status says. */
  note(cluster: string, archive: FoundArchive | undefined, before: Status["backup"]): void {
    if (!archive) return void this.entries.delete(cluster);
    const needs = archive.state?.needs ?? this.entries.get(cluster)?.needs;
    const { from, to } = withWindow(archive.state) ?? {
      from: before?.restorableFrom,
      to: before?.restorableTo,
    };
    this.entries.set(cluster, {
      ...(from !== undefined && { fromMs: Date.parse(from) }),
      ...(to !== undefined && { toMs: Date.parse(to) }),
      ...(!archive.rests && { reachedMs: reachedMs(archive, before) ?? archive.sinceMs }),
      ...(needs && { needs }),
    });
  }

  /**
   * Whether a moment that is to be restorable needs the backup at this path; undefined = the archive has not
   * said yet.
   */
  needs(cluster: string, path: string): boolean | undefined {
    return this.entries.get(cluster)?.needs?.includes(path);
  }

  figures(now: Date): readonly ArchiveFigures[] {
    return [...this.entries].map(([cluster, { fromMs, toMs, reachedMs: reached }]) => ({
      cluster,
      ...(reached !== undefined && { lagSeconds: Math.max(0, now.getTime() - reached) / 1_000 }),
      ...(fromMs !== undefined && { fromSeconds: fromMs / 1_000 }),
      ...(toMs !== undefined && { toSeconds: toMs / 1_000 }),
    }));
  }
}
