/**
 * Defines what is recoverable: the history that a backup belongs to, and the backups that are never deleted
 * automatically (ADR 0076). The controller, the archiver, the plugin and the console all use it. Pure.
 *
 * A history is a folder of a store plus a timeline. A cluster gets a new folder when it is re-created or
 * copied, or when its data is swapped. It starts a new timeline when its transactions fork (ADR 0044).
 */
import { getPathFolder } from "../kinds/backupFolder";
import type { BackupManifest, DumpManifest } from "../wire/backups";

/** A successful backup, whether it is known from its MySQLBackup or from its manifest. */
export interface RecoverableBackup {
  /** Relative to the store's prefix. */
  readonly path: string;
  /** Decides the timeline. */
  readonly begunAt: string;
  /** The time of its data. Defaults to `begunAt`. */
  readonly dataAt?: string;
  /** When its MySQLBackup was created, by the API server's clock. */
  readonly requestedAt?: string;
  /** The start of its timeline, if that was recorded while its folder was in use. */
  readonly timelineStart?: string;
  /** It is a dump of selected databases. */
  readonly isPartial?: boolean;
  /** Its data is on the cluster's storage system, not in the store. */
  readonly isSnapshot?: boolean;
  /** It belongs to a namespace that the cluster does not trust, and which can delete it at any time. */
  readonly isGuest?: boolean;
}

/** The folder that a cluster writes to. */
export interface CurrentHistory {
  readonly folder: string;
  /** When each timeline after the first started, oldest first. */
  readonly timelineStarts?: readonly string[];
  /**
   * The last archived time of each earlier timeline. The archiver notices a fork only later, so the backups
   * from between these times and the next start count as a history of their own.
   */
  readonly timelineEnds?: readonly string[];
  /** The last archived time of the current timeline. A later backup may follow a fork that is not known yet. */
  readonly archivedUntil?: string;
}

/** A time that is further ahead than this comes from a wrong clock. */
export const MAX_CLOCK_SKEW_MS = 300_000;

/** Releases up to 0.4.0 did not mark guests' backups. A manifest does not say whether a dump is partial. */
export function describeManifest(path: string, manifest: BackupManifest | DumpManifest): RecoverableBackup {
  const { format, begunAt, dataAt, isGuest } = manifest;
  return { path, begunAt, dataAt, isPartial: format === 2, isSnapshot: format === 3, isGuest };
}

/** Whether the backup can restore the whole cluster after the loss of its storage, and only its owner can delete it. */
export const isDurable = ({ isPartial, isSnapshot, isGuest }: RecoverableBackup): boolean =>
  isPartial !== true && isSnapshot !== true && isGuest !== true;

export const getDataTimeMs = ({ dataAt, begunAt }: RecoverableBackup): number =>
  Date.parse(dataAt ?? begunAt) || 0;

/** Sorts by the time of the data, because a slow backup can finish after one that has newer data. */
export const sortNewestFirst = <B extends RecoverableBackup>(backups: readonly B[]): B[] =>
  [...backups].sort((a, b) => getDataTimeMs(b) - getDataTimeMs(a) || (a.path < b.path ? 1 : -1));

export const isDatedInFuture = (backup: RecoverableBackup, now: Date): boolean =>
  getDataTimeMs(backup) > now.getTime() + MAX_CLOCK_SKEW_MS;

/** Returns when the backup's timeline started, or undefined for the first timeline. */
export function findTimelineStart(backup: RecoverableBackup, current?: CurrentHistory): string | undefined {
  const { timelineStarts = [], timelineEnds = [] } =
    current?.folder === getPathFolder(backup.path) ? current : {};
  const begunMs = Date.parse(backup.begunAt);
  return [
    ...(backup.timelineStart === undefined ? [] : [backup.timelineStart]),
    ...timelineStarts.filter((time) => Date.parse(time) <= begunMs),
    ...timelineEnds.filter((time) => Date.parse(time) < begunMs),
  ].sort((a, b) => Date.parse(b) - Date.parse(a))[0];
}

/** Two backups have the same key if they belong to the same history. */
export const getHistoryKey = (backup: RecoverableBackup, current?: CurrentHistory): string =>
  `${getPathFolder(backup.path)}@${Date.parse(findTimelineStart(backup, current) ?? "") || 0}`;

/** Whether the backup contains an earlier state of the data that the cluster has now. */
export function isInCurrentHistory(backup: RecoverableBackup, current: CurrentHistory): boolean {
  if (getPathFolder(backup.path) !== current.folder) return false;
  const start = current.timelineStarts?.at(-1);
  return start === undefined || Date.parse(backup.begunAt) >= Date.parse(start);
}

/**
 * Returns the backups that stay until a user deletes them. In each history, these are the newest durable
 * backup and any snapshot or guest's backup that is the newest of all, since it has data that no other has.
 * `backups` must belong to one cluster name. An incomplete list can only add to the result.
 */
export function selectLastBackups<B extends RecoverableBackup>(
  backups: readonly B[],
  now: Date,
  current?: CurrentHistory,
): ReadonlySet<B> {
  const histories = new Map<string, B[]>();
  for (const backup of sortNewestFirst(backups).filter(({ isPartial }) => isPartial !== true)) {
    const key = getHistoryKey(backup, current);
    const history = histories.get(key) ?? [];
    history.push(backup);
    histories.set(key, history);
  }
  return new Set(
    [...histories.values()]
      .flatMap((all) => [all.filter(isDurable), all.filter(({ isGuest }) => isGuest !== true), all])
      .flatMap((newestFirst) => selectPossiblyNewest(newestFirst, now, current)),
  );
}

/**
 * A backup that a wrong clock has dated ahead must not displace the others, even after that date has passed.
 * The order of the requests reveals it, because one clock dates them all.
 */
function selectPossiblyNewest<B extends RecoverableBackup>(
  newestFirst: readonly B[],
  now: Date,
  current?: CurrentHistory,
): B[] {
  const past = newestFirst.filter((backup) => !isDatedInFuture(backup, now));
  const getRequestMs = (backup: B): number =>
    Math.min(getDataTimeMs(backup), Date.parse(backup.requestedAt ?? "") || Infinity);
  const byRequest = [...newestFirst].sort((a, b) => getRequestMs(b) - getRequestMs(a));
  const archived = newestFirst.filter(
    ({ path, begunAt }) =>
      getPathFolder(path) === current?.folder &&
      Date.parse(begunAt) <= Date.parse(current.archivedUntil ?? ""),
  );
  return [newestFirst, past, byRequest, archived].flatMap((sorted) => sorted.slice(0, 1));
}
