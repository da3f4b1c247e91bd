/**
 * Throttles status writes for values that change constantly: GTID sets, free space and sub-second lag. While
 * a cluster is Ready and nothing else changes, they are written every five minutes. The agents and their
 * metrics have the current values.
 */
import { mergePatch } from "../../../kube/patch";
import type { Status } from "./facts";

type Member = NonNullable<Status["members"]>[number];

interface Moment {
  readonly now: Date;
  /** The cluster's UID. */
  readonly uid?: string;
}

const PERIOD_MS = 300_000;
const ANEW_MS = 12 * PERIOD_MS;
/** Equal to the resync interval, so that one resync falls into each cluster's slot. */
const PART_MS = 30_000;
const LAG_MS = 1_000;
/** A change in free space is insignificant up to this fraction of the volume. */
const DISK_PART = 0.01;

/** Returns `before` if only volatile values differ and they are not due to be written. */
export function dampStatus(before: Status | undefined, after: Status, { now, uid = "" }: Moment): Status {
  return before && !isDue(now, uid, PERIOD_MS) && differInFigures(before, after) ? before : after;
}

/** Checks whether only volatile values differ. Returns false once an hour, to force an uncached read. */
export const isRoutine = (before: Status, after: Status, { now, uid = "" }: Moment): boolean =>
  !isDue(now, uid, ANEW_MS) && differInFigures(before, after);

function differInFigures(before: Status, after: Status): boolean {
  if (before.phase !== "Ready" || after.phase !== "Ready") return false;
  const known = new Map(before.members?.map((member) => [member.name, member]));
  const quiet: Status = {
    ...after,
    lag: small(before.lag) && small(after.lag) ? before.lag : after.lag,
    members: after.members?.map((member) => quieter(known.get(member.name), member)),
  };
  return mergePatch(before, quiet) === undefined;
}

function quieter(before: Member | undefined, after: Member): Member {
  if (!before) return after;
  const { executed, disk, lag } = before;
  return {
    ...after,
    ...(executed !== undefined && after.executed !== undefined && { executed }),
    ...(lag !== undefined && small(lag) && small(after.lag) && { lag }),
    ...(disk && after.disk && isNear(disk, after.disk) && { disk }),
  };
}

function isNear(before: NonNullable<Member["disk"]>, after: NonNullable<Member["disk"]>): boolean {
  const moved = Math.abs(mebibytes(before.free) - mebibytes(after.free));
  return before.total === after.total && moved <= mebibytes(after.total) * DISK_PART;
}

/** Parses a status value such as "512Mi". */
function mebibytes(quantity: unknown): number {
  return Number.parseFloat(String(quantity));
}

/** `lag` is a status value such as "3ms". */
function small(lag: string | undefined): boolean {
  return lag === undefined || Number.parseFloat(lag) < LAG_MS;
}

/** Each cluster's slot is derived from its UID, which spreads the writes over the interval. */
function isDue(now: Date, uid: string, periodMs: number): boolean {
  const own = [...uid].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9_973, 7);
  const parts = periodMs / PART_MS;
  return Math.floor(now.getTime() / PART_MS) % parts === own % parts;
}
