/**
 * Decides which members suspend binary log purging because the archiver is behind. mysqld purges by age. A
 * full disk would block all writes, so a member that is low on space purges even unarchived logs. Pure.
 */
import type { ObservedBinlogRetention } from "../../core/reconciler/observedBackups";

/** Purging is suspended once the lag exceeds this fraction of the binary log expiry period. */
const MAX_LAG_FRACTION = 1 / 4;
/** A lag up to this value counts as caught up. */
const UP_TO_DATE_MS = 60_000;
/** Free fractions of a volume. Between the two, a member keeps its current setting to avoid flapping. */
const FREE_SPACE_THRESHOLDS = { none: 0.1, enough: 0.12 } as const;

export interface BinlogRetentionInput {
  readonly lagMs: number;
  readonly intervalMs: number;
  /** The age at which mysqld purges binary logs, or 0 if it never does. */
  readonly expireMs: number;
  /** The members on which purging is currently suspended. */
  readonly suspendedMembers: readonly string[];
  /** `freeFraction` is that of the member's volume, if known. */
  readonly members: readonly { readonly name: string; readonly freeFraction?: number }[];
}

export function decideBinlogRetention({
  lagMs,
  intervalMs,
  expireMs,
  suspendedMembers,
  members,
}: BinlogRetentionInput): ObservedBinlogRetention {
  const upToDateMs = Math.max(2 * intervalMs, UP_TO_DATE_MS);
  const behindMs = Math.max(MAX_LAG_FRACTION * expireMs, 2 * upToDateMs);
  const isBehind = lagMs > (suspendedMembers.length > 0 ? upToDateMs : behindMs);
  if (expireMs === 0 || !isBehind) return { isNeeded: false, retainingMembers: [] };
  const hasRoom = ({ name, freeFraction = 1 }: BinlogRetentionInput["members"][number]): boolean =>
    freeFraction >=
    (suspendedMembers.includes(name) ? FREE_SPACE_THRESHOLDS.none : FREE_SPACE_THRESHOLDS.enough);
  return { isNeeded: true, retainingMembers: members.filter(hasRoom).map(({ name }) => name) };
}
