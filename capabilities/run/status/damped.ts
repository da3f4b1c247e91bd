/**
 * Figures that always move (GTIDs of a cluster that is written to, free space, a lag of milliseconds) are not
 * worth a write each: while a cluster is Ready and nothing else changes, its status has those of the last
 * five minutes. Whoever wants them to the second asks the agents or their metrics. Pure.
 */
import { mergePatch } from "../../../kube/patch";
import type { Status } from "./facts";

type Member = NonNullable<Status["members"]>[number];

interface Moment {
  readonly now: Date;
  /** Of the cluster. */
  readonly uid?: string;
}

const PERIOD_MS = 300_000;
const ANEW_MS = 12 * PERIOD_MS;
/** A sweep comes each 30 s: one of them falls into each cluster's own part of the period. */
const PART_MS = 30_000;
/** A lag below it is none worth telling. */
const LAG_MS = 1_000;
/** Of the volume's size. */
const DISK_PART = 0.01;

/** The status to write: `before` when only figures differ and their time has not come. */
export function dampStatus(before: Status | undefined, after: Status, { now, uid = "" }: Moment): Status {
  return before && !isDue(now, uid, PERIOD_MS) && differInFigures(before, after) ? before : after;
}

/** Whether that is all that there is to write. Once an hour it is not: then the cluster is read anew. */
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

/** "512Mi", as the status has it. */
function mebibytes(quantity: unknown): number {
  return Number.parseFloat(String(quantity));
}

/** "3ms", as the status has it. */
function small(lag: string | undefined): boolean {
  return lag === undefined || Number.parseFloat(lag) < LAG_MS;
}

/** Each cluster has its own part, by its UID: a thousand do not write together. */
function isDue(now: Date, uid: string, periodMs: number): boolean {
  const own = [...uid].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9_973, 7);
  const parts = periodMs / PART_MS;
  return Math.floor(now.getTime() / PART_MS) % parts === own % parts;
}
