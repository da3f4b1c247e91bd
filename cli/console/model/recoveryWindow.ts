/** Models the recovery window bar, which shows the points in time that can be restored. */
import { getPathFolder } from "../../../api/kinds/backupFolder";
import { describeBackupSize } from "../../../api/kinds/mysqlbackup";
import { listCompleteBackups, listCurrentBackups } from "../../../api/plan/recoverableBackups";
import type { ClusterDetailsResponse } from "./wire";

export interface BackupMarker {
  readonly name: string;
  readonly atMs: number;
  /** Position on the bar, from 0 to 1. */
  readonly position: number;
  readonly size?: string;
}

export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface RecoveryWindow {
  /** The times at the two ends of the bar. */
  readonly startMs: number;
  readonly endMs: number;
  /** The ranges available for point-in-time recovery, one for each history, oldest first. */
  readonly pitrRanges: readonly TimeRange[];
  /** Oldest first. */
  readonly backups: readonly BackupMarker[];
}

/** What a restore preselects. Both belong to the data that the cluster has now, and are absent if it has none. */
export interface RestoreDefaults {
  readonly timeMs?: number;
  readonly backup?: Pick<BackupMarker, "name" | "atMs">;
}

export function selectRestoreDefaults({ cluster, backups, nowMs }: ClusterDetailsResponse): RestoreDefaults {
  const { restorableFrom = "", restorableTo = "", formerWindows = [] } = cluster.status?.backup ?? {};
  // The status keeps the window of the previous history until the next archiver reports.
  const isOwn = formerWindows.at(-1)?.to !== restorableTo;
  const toMs = Date.parse(restorableTo);
  const [newest] = listCurrentBackups("all" in backups ? backups.all : [], cluster, new Date(nowMs));
  return {
    timeMs: isOwn && Date.parse(restorableFrom) < toMs ? toMs : undefined,
    backup: newest && { name: newest.metadata.name, atMs: Date.parse(newest.status?.endTime ?? "") || nowMs },
  };
}

/** Returns undefined if there is nothing to restore, or nothing that the user is permitted to see. */
export function buildRecoveryWindow({
  cluster,
  backups,
  nowMs,
}: ClusterDetailsResponse): RecoveryWindow | undefined {
  const { restorableFrom, restorableTo, formerWindows = [] } = cluster.status?.backup ?? {};
  const [fromMs, toMs] = [Date.parse(restorableFrom ?? ""), Date.parse(restorableTo ?? "")];
  const current = fromMs < toMs ? [{ fromMs, toMs }] : [];
  const complete = listCompleteBackups("all" in backups ? backups.all : [], cluster);
  const formerRanges = formerWindows.flatMap(({ folder, from, to }) => {
    const bases = complete.filter(
      ({ spec, status }) => spec.method !== "dump" && getPathFolder(status?.path ?? "") === folder,
    );
    const firstMs = Math.min(...bases.map(({ status }) => Date.parse(status?.endTime ?? "")));
    const range = { fromMs: Math.max(firstMs, Date.parse(from ?? "") || 0), toMs: Date.parse(to) };
    return range.fromMs < range.toMs && range.toMs !== toMs ? [range] : [];
  });
  const successful = complete
    .map(({ metadata, status }) => ({
      name: metadata.name,
      atMs: Date.parse(status?.endTime ?? ""),
      size: describeBackupSize(status),
    }))
    .filter(({ atMs }) => !Number.isNaN(atMs))
    .sort((a, b) => a.atMs - b.atMs);
  const startMs = Math.min(current[0]?.fromMs ?? nowMs, successful[0]?.atMs ?? nowMs);
  if (startMs >= nowMs) return undefined;
  const at = (ms: number): number => (ms - startMs) / (nowMs - startMs);
  return {
    startMs,
    endMs: nowMs,
    backups: successful.map((one) => ({ ...one, position: at(one.atMs) })),
    pitrRanges: [...formerRanges, ...current],
  };
}

export function findNearestRestorableTime({ pitrRanges, backups }: RecoveryWindow, targetMs: number): number {
  const between = pitrRanges.map(({ fromMs, toMs }) => Math.min(Math.max(targetMs, fromMs), toMs));
  const distance = (ms: number): number => Math.abs(ms - targetMs);
  return [...between, ...backups.map(({ atMs }) => atMs)].reduce(
    (best, ms) => (distance(ms) < distance(best) ? ms : best),
    between[0] ?? backups[0]?.atMs ?? targetMs,
  );
}

/** Moves by `stepMs`, which is negative for an earlier time. A step into a gap continues to its far side. */
export function stepToRestorableTime(range: RecoveryWindow, fromMs: number, stepMs: number): number {
  const ends = range.pitrRanges.flatMap((one) => [one.fromMs, one.toMs]);
  const [next = fromMs] = [...ends, ...range.backups.map(({ atMs }) => atMs)]
    .filter((ms) => (ms - fromMs) * stepMs > 0)
    .sort((a, b) => (a - b) * stepMs);
  const nearestMs = findNearestRestorableTime(range, fromMs + stepMs);
  return (nearestMs - fromMs) * stepMs > 0 ? nearestMs : next;
}
