/**
 * Describes the data that a new cluster is restored from (spec.bootstrap.restore), and finds any newer
 * backup. A manifest that is reapplied a year later restores a year-old backup, which the user needs to know.
 */
import { isOfAll, type MySQLBackup } from "../kinds/mysqlbackup";
import type { MySQLClusterSpec } from "../kinds/mysqlcluster";

export type RestoreSource = NonNullable<NonNullable<MySQLClusterSpec["bootstrap"]>["restore"]>;
export type KnownBackup = Pick<MySQLBackup, "metadata" | "spec" | "status">;

export interface FirstData {
  /** The data to restore, for example "backup nightly from 2026-11-21T02:35:00Z". */
  readonly what: string;
  /** A newer backup that is not used, for example "nightly-12 from 2026-12-21T02:35:00Z". */
  readonly newer?: string;
}

interface Beginning {
  /** Name of the new cluster. */
  readonly name: string;
  readonly restore: RestoreSource;
  /** All known backups of the source cluster and of earlier clusters with the new cluster's name. */
  readonly backups: readonly KnownBackup[];
}

export function firstData({ name, restore, backups }: Beginning): FirstData {
  const chosen = backups.find((one) => isNamed(one, restore));
  const time = chosen?.status?.endTime ?? timeIn(restore.path);
  const newer = newest(backups.filter((one) => passesOver(one, { name, restore, chosen, time })));
  return {
    what: `${sourceText(restore, time)}${untilText(restore)}`,
    ...(newer && { newer: textOf(newer) }),
  };
}

const isNamed = ({ metadata, status }: KnownBackup, { backup, path }: RestoreSource): boolean =>
  backup === undefined ? path !== undefined && status?.path === path : metadata.name === backup;

/** The name of a backup's folder contains its time. The name of a cluster's folder does not. */
function timeIn(path = ""): string | undefined {
  const [, ...parts] = /(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-[^/]*$/.exec(path) ?? [];
  const [year, month, day, hour, minute, second] = parts;
  return year === undefined ? undefined : `${year}-${month}-${day}T${hour}:${minute}:${second}Z`;
}

function sourceText({ backup, path = "" }: RestoreSource, time: string | undefined): string {
  const of = time === undefined ? "" : ` from ${time}`;
  if (backup !== undefined) return `backup ${backup}${of}`;
  if (time !== undefined) return `a backup${of}`;
  return path.includes("/") ? `the backup at ${path}` : `the most suitable backup of cluster ${path}`;
}

function untilText({ to }: RestoreSource): string {
  if (to === undefined) return "";
  if (to.time !== undefined) return ` plus transactions up to ${to.time}`;
  return to.latest === true ? " plus all archived transactions" : " plus later transactions";
}

interface Choice extends Pick<Beginning, "name" | "restore"> {
  readonly chosen: KnownBackup | undefined;
  readonly time: string | undefined;
}

/**
 * Returns true for a newer backup of an earlier cluster with this name. A newer backup of the source cluster
 * also counts, unless the user requested point-in-time recovery of that cluster.
 */
function passesOver(one: KnownBackup, { name, restore: { to }, chosen, time = "" }: Choice): boolean {
  const { endTime = "", path } = one.status ?? {};
  if (!isWhole(one) || !(Date.parse(endTime) > Date.parse(to?.time ?? time))) return false;
  const isOwn = one.spec.cluster === name;
  const isOfSource = chosen !== undefined && clusterIn(path) === clusterIn(chosen.status?.path);
  return isOfSource ? to === undefined || (isOwn && to.time !== undefined) : isOwn;
}

const isWhole = (one: KnownBackup): boolean =>
  one.status?.phase === "Succeeded" && isOfAll(one) && one.metadata.deletionTimestamp === undefined;

const clusterIn = (path = ""): string => path.split("/")[0] ?? "";

const newest = (all: readonly KnownBackup[]): KnownBackup | undefined =>
  [...all].sort((a, b) => Date.parse(b.status?.endTime ?? "") - Date.parse(a.status?.endTime ?? ""))[0];

const textOf = ({ metadata, status }: KnownBackup): string =>
  `${metadata.name} from ${status?.endTime ?? ""}`;
