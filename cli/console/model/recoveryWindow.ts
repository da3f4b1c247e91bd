/** Models the recovery window bar, which shows the points in time that can be restored. */
import { describeBackupSize } from "../../../api/kinds/mysqlbackup";
import { listCompleteBackups } from "../../../api/plan/recoverableBackups";
import type { ClusterDetailsResponse } from "./wire";

export interface BackupMarker {
  readonly name: string;
  readonly atMs: number;
  /** Position on the bar, from 0 to 1. */
  readonly position: number;
  readonly size?: string;
}

export interface RecoveryWindow {
  /** The times at the two ends of the bar. */
  readonly startMs: number;
  readonly endMs: number;
  /**
   * The range available for point-in-time recovery. If absent, only the backups themselves can be restored.
   */
  readonly pitrRange?: { readonly fromMs: number; readonly toMs: number };
  /** Oldest first. */
  readonly backups: readonly BackupMarker[];
}

/** Returns undefined if there is nothing to restore, or nothing that the user is permitted to see. */
export function buildRecoveryWindow({
  cluster,
  backups,
  nowMs,
}: ClusterDetailsResponse): RecoveryWindow | undefined {
  const { restorableFrom, restorableTo } = cluster.status?.backup ?? {};
  const [fromMs, toMs] = [Date.parse(restorableFrom ?? ""), Date.parse(restorableTo ?? "")];
  const pitrRange = fromMs < toMs ? { fromMs, toMs } : undefined;
  const successful = listCompleteBackups("all" in backups ? backups.all : [], cluster)
    .map(({ metadata, status }) => ({
      name: metadata.name,
      atMs: Date.parse(status?.endTime ?? ""),
      size: describeBackupSize(status),
    }))
    .filter(({ atMs }) => !Number.isNaN(atMs))
    .sort((a, b) => a.atMs - b.atMs);
  const startMs = Math.min(pitrRange?.fromMs ?? nowMs, successful[0]?.atMs ?? nowMs);
  if (startMs >= nowMs) return undefined;
  const at = (ms: number): number => (ms - startMs) / (nowMs - startMs);
  return {
    startMs,
    endMs: nowMs,
    backups: successful.map((one) => ({ ...one, position: at(one.atMs) })),
    ...(pitrRange && { pitrRange }),
  };
}

export function findNearestRestorableTime({ pitrRange, backups }: RecoveryWindow, targetMs: number): number {
  const between = pitrRange && Math.min(Math.max(targetMs, pitrRange.fromMs), pitrRange.toMs);
  const distance = (ms: number): number => Math.abs(ms - targetMs);
  return [...(between === undefined ? [] : [between]), ...backups.map(({ atMs }) => atMs)].reduce(
    (best, ms) => (distance(ms) < distance(best) ? ms : best),
    between ?? backups[0]?.atMs ?? targetMs,
  );
}
