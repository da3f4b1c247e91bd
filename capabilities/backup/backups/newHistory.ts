/** Follows a cluster's timelines, and decides when a new history needs a backup ahead of the schedule. Pure. */
import { coversAllDatabases, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { allowsNamespace } from "../../../api/kinds/allowedNamespaces";
import {
  getCurrentHistory,
  isBackupAvailable,
  isGuestBackup,
  isOfFormerHistory,
} from "../../../api/plan/recoverableBackups";
import type { ArchiveState } from "../../../api/wire/archiveState";
import { isStopRequested } from "../../core/cluster/cluster";
import type { ClusterStatus } from "../../core/reconciler/statusFacts";
import { isBackupFinished } from "./status";

/** Limits the backups of a cluster whose history changes again and again. */
const MIN_INTERVAL_MS = 15 * 60_000;
/** The limit in the CRD schema. */
const MAX_TIMELINES = 32;

type TimelineStatus = Pick<NonNullable<ClusterStatus["backup"]>, "timelineStarts" | "timelineEnds">;

/** Keeps the times that the archiver no longer reports, because backups from those times may still exist. */
export function buildTimelineStatus(before: TimelineStatus = {}, state?: ArchiveState): TimelineStatus {
  const merge = (...lists: (readonly (string | undefined)[] | undefined)[]): string[] =>
    [...new Map(lists.flat().flatMap((time) => (time ? [[Date.parse(time), time] as const] : [])))]
      .sort(([a], [b]) => a - b)
      .map(([, time]) => time)
      .slice(-MAX_TIMELINES);
  const fork = state?.gap?.fork && state.gap;
  const timelineStarts = merge(before.timelineStarts, state?.timelineStarts, [fork?.until]);
  const timelineEnds = merge(before.timelineEnds, [fork?.after]);
  return {
    ...(timelineStarts.length > 0 && { timelineStarts }),
    ...(timelineEnds.length > 0 && { timelineEnds }),
  };
}

/**
 * Returns an identifier of the cluster's history if the schedule should back it up now. A cluster that has
 * only ever had one history follows `spec.immediate` instead. `backups` are all backups of the cluster.
 */
export function findHistoryWithoutBackup(
  schedule: MySQLBackupSchedule,
  cluster: MySQLCluster | null | undefined,
  backups: readonly MySQLBackup[],
  now: Date,
): string | undefined {
  const { metadata, spec } = schedule;
  if (!cluster || !allowsNamespace(cluster, metadata.namespace) || !isServing(cluster)) return undefined;
  const current = getCurrentHistory(cluster);
  if (!current || spec.template?.databases !== undefined) return undefined;
  const history = [current.folder, ...(current.timelineStarts?.slice(-1) ?? [])].join("@");
  if (!mayBackUpNewHistory(schedule, history, now)) return undefined;
  const relevant = backups.filter(
    (one) => one.metadata.namespace === metadata.namespace || !isGuestBackup(one, cluster),
  );
  const own = relevant.filter((one) => !isOfFormerHistory(one, cluster));
  const isNew = own.length < relevant.length || hasFormerHistory(cluster, history, schedule);
  return isNew && !own.some((one) => isLikeScheduled(one, schedule, cluster)) ? history : undefined;
}

/** Uses the evidence that remains if the former history has no MySQLBackup. */
const hasFormerHistory = (
  { metadata, status = {} }: MySQLCluster,
  history: string,
  schedule: MySQLBackupSchedule,
): boolean =>
  history !== status.clusterId ||
  (status.formerClusterIds ?? []).length > 0 ||
  Date.parse(schedule.status?.lastSuccess ?? "") < Date.parse(metadata.creationTimestamp ?? "");

/** Whether the backup, which has succeeded or still may, can take the place of one by the schedule. */
function isLikeScheduled(backup: MySQLBackup, schedule: MySQLBackupSchedule, cluster: MySQLCluster): boolean {
  const { store, method = "clone" } = schedule.spec.template ?? {};
  const defaultStore = cluster.spec.backup?.stores?.[0]?.name;
  return (
    (isBackupAvailable(backup) || !isBackupFinished(backup)) &&
    coversAllDatabases(backup) &&
    (backup.spec.method ?? "clone") === method &&
    (backup.spec.store ?? defaultStore) === (store ?? defaultStore)
  );
}

const isServing = (cluster: MySQLCluster): boolean =>
  cluster.status?.primary !== undefined &&
  cluster.metadata.deletionTimestamp === undefined &&
  !isStopRequested(cluster);

/** A schedule makes one attempt for each history. If it fails, the next scheduled run follows as usual. */
export function mayBackUpNewHistory(
  { spec, status }: MySQLBackupSchedule,
  history: string,
  now: Date,
): boolean {
  const last = status?.newHistory;
  if (spec.suspend === true || last?.history === history) return false;
  return !last || Math.abs(now.getTime() - Date.parse(last.backupTime)) >= MIN_INTERVAL_MS;
}
