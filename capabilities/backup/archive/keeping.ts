/**
 * Which members delete no binary logs because the archive has yet to read them. mysqld deletes them by their
 * age; a full disk would stop all writes, so a member that lacks room gives up what the archive lacks. Pure.
 */
import type { Kept } from "../../run/observedBackups";

/** Of the time after which logs are deleted: further behind than that, they are kept. */
const PART = 1 / 4;
/** A moment behind is up to date. */
const UP_TO_DATE_MS = 60_000;
/** Of a volume. Between the two a member goes on as it was: figures around one limit are no news. */
const ROOM = { none: 0.1, enough: 0.12 } as const;

export interface Keeping {
  readonly lagMs: number;
  readonly intervalMs: number;
  /** After which time mysqld deletes them; 0 = never. */
  readonly expireMs: number;
  /** Who keeps them now. */
  readonly before: readonly string[];
  /** `free`: which part of the volume; absent = nobody knows. */
  readonly members: readonly { readonly name: string; readonly free?: number }[];
}

export function keepingLogs({ lagMs, intervalMs, expireMs, before, members }: Keeping): Kept {
  const upToDateMs = Math.max(2 * intervalMs, UP_TO_DATE_MS);
  const behindMs = Math.max(PART * expireMs, 2 * upToDateMs);
  const isBehind = lagMs > (before.length > 0 ? upToDateMs : behindMs);
  if (expireMs === 0 || !isBehind) return { isNeeded: false, by: [] };
  const hasRoom = ({ name, free = 1 }: Keeping["members"][number]): boolean =>
    free >= (before.includes(name) ? ROOM.none : ROOM.enough);
  return { isNeeded: true, by: members.filter(hasRoom).map(({ name }) => name) };
}
