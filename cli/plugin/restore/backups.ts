/** Selects the base backup for a restore if the user does not name one. */
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLRestoreSpec } from "../../../api/kinds/mysqlrestore";
import { containsGtidSet, hasGtid, parseGtidSet } from "../../../api/mysql/gtid";
import {
  getBackupDataTime,
  listCompleteBackups,
  listCurrentBackups,
} from "../../../api/plan/recoverableBackups";
import { meansCurrentData } from "../../../api/plan/restoreRequest";
import { CLI_EXIT_CODES, CliError } from "../framework/errors";

/** The point up to which binary logs are replayed. If undefined, none are replayed. */
export type PointInTimeTarget = MySQLRestoreSpec["to"];

/**
 * Returns the newest successful backup that precedes the target. Only a time or a GTID reaches a former
 * history, because the restore Job finds such a target in the archive or fails.
 * @throws CliError if there is none
 */
export function selectBaseBackup(
  target: PointInTimeTarget,
  cluster: MySQLCluster,
  backups: readonly MySQLBackup[],
): MySQLBackup {
  const { name } = cluster.metadata;
  const successful = listCompleteBackups(backups, cluster);
  if (successful.length === 0)
    throw new CliError(
      `cluster ${name} has no successful backup of all databases in its namespace`,
      CLI_EXIT_CODES.absent,
    );
  const fitting =
    target === undefined ? successful : successful.filter((one) => canReachTarget(one, target, cluster));
  const [current] = listCurrentBackups(fitting, cluster);
  if (current) return current;
  const [newest] = fitting;
  if (newest && meansCurrentData(target))
    throw new CliError(
      `the current data of cluster ${name} has no backup${target ? " from which to replay the archive" : ""}, because the cluster has abandoned the histories of its backups, as in a restore or a revert. Take a backup, or ${suggestFormerBackup(fitting, cluster, target)}`,
      CLI_EXIT_CODES.absent,
    );
  const known = [...successful.map(getGtids), ...listMemberGtids(cluster)];
  const former = findAncestorOfTarget(fitting, target, known) ?? newest;
  if (former) return former;
  const first = successful.at(-1)?.status?.endTime;
  const from = cluster.status?.backup?.restorableFrom ?? first;
  throw new CliError(
    `no backup of cluster ${name} can be restored to that target; the earliest restorable time is ${from}`,
    CLI_EXIT_CODES.absent,
  );
}

const getGtids = ({ status }: MySQLBackup): string => status?.gtid ?? "";

const listMemberGtids = ({ status }: MySQLCluster): string[] =>
  (status?.members ?? []).map(({ executed = "" }) => executed);

/**
 * GTIDs show which backup probably preceded the current data, but do not prove it: a rollback of the volumes reuses
 * them, and a rejected restore may have committed nothing of its own. The user therefore chooses.
 */
function suggestFormerBackup(
  newestFirst: readonly MySQLBackup[],
  { status }: MySQLCluster,
  target: PointInTimeTarget,
): string {
  const contains = (all: string, part: string): boolean =>
    containsGtidSet(parseGtidSet(all), parseGtidSet(part));
  const { executed = "" } = status?.members?.find(({ name }) => name === status.primary) ?? {};
  const contained = newestFirst.filter((one) => getGtids(one) !== "" && contains(executed, getGtids(one)));
  const closest = contained.find((one) =>
    contained.every(
      (other) => !contains(getGtids(other), getGtids(one)) || contains(getGtids(one), getGtids(other)),
    ),
  );
  const consent = target ? " --accept-differences=missingCommits" : "";
  return closest
    ? `use --backup=${closest.metadata.name}${consent}, which has data from ${getBackupDataTime(closest) ?? "an unknown time"} and only GTIDs that the cluster still has`
    : `choose one from "kubectl get mysqlbackups" and use --backup=NAME${consent}`;
}

/**
 * The backup of a reverted restore lacks the target transaction too, but its history never gets it. A backup leads
 * to the target if some later data has both.
 */
function findAncestorOfTarget(
  backups: readonly MySQLBackup[],
  target: PointInTimeTarget,
  knownGtidSets: readonly string[],
): MySQLBackup | undefined {
  const gtid = target?.gtid ?? target?.beforeGtid;
  if (gtid === undefined) return undefined;
  const later = knownGtidSets.map((text) => parseGtidSet(text)).filter((set) => hasGtid(set, gtid));
  return backups.find((one) => later.some((set) => containsGtidSet(set, parseGtidSet(getGtids(one)))));
}

const getEndTimeMs = ({ status }: MySQLBackup): number => Date.parse(status?.endTime ?? "") || 0;

function canReachTarget(
  backup: MySQLBackup,
  target: NonNullable<PointInTimeTarget>,
  cluster: MySQLCluster,
): boolean {
  // Point-in-time recovery needs a physical backup in the same store as the binary log archive.
  if (backup.spec.method === "dump" || !isInArchiveStore(backup, cluster)) return false;
  if (target.time !== undefined) return getEndTimeMs(backup) <= Date.parse(target.time);
  const gtid = target.gtid ?? target.beforeGtid;
  const held = backup.status?.gtid;
  return gtid === undefined || held === undefined || !hasGtid(parseGtidSet(held), gtid);
}

function isInArchiveStore({ spec, status }: MySQLBackup, cluster: MySQLCluster): boolean {
  const { stores = [], archive } = cluster.spec.backup ?? {};
  const first = stores[0]?.name;
  return (status?.store?.["name"] ?? spec.store ?? first) === (archive?.store ?? first);
}
