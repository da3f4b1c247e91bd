/** Selects the base backup for a restore if the user does not name one. */
import { isOfAll, type MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import type { MySQLRestoreSpec } from "../../../api/kinds/mysqlrestore";
import { hasGtid, parseGtidSet } from "../../../api/mysql/gtid";
import { EXIT, Failure } from "../frame/failure";

/** The point up to which binary logs are replayed. If undefined, none are replayed. */
export type Target = MySQLRestoreSpec["to"];

/**
 * Returns the newest successful backup that precedes the target.
 * @throws CliError if there is none
 */
export function newestFor(
  target: Target,
  cluster: MySQLCluster,
  backups: readonly MySQLBackup[],
): MySQLBackup {
  const { name } = cluster.metadata;
  const good = backups
    .filter((one) => one.spec.cluster === name && one.status?.phase === "Succeeded" && isOfAll(one))
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .sort((a, b) => endedMs(b) - endedMs(a));
  if (good.length === 0)
    throw new Failure(
      `cluster ${name} has no successful backup of all databases in its namespace`,
      EXIT.absent,
    );
  const fitting = target === undefined ? good : good.filter((one) => reaches(one, target, cluster));
  const [newest] = fitting;
  if (newest) return newest;
  const first = good.at(-1)?.status?.endTime;
  const from = cluster.status?.backup?.restorableFrom ?? first;
  throw new Failure(
    `no backup of cluster ${name} can be restored to that target; the earliest restorable time is ${from}`,
    EXIT.absent,
  );
}

const endedMs = ({ status }: MySQLBackup): number => Date.parse(status?.endTime ?? "") || 0;

function reaches(backup: MySQLBackup, target: NonNullable<Target>, cluster: MySQLCluster): boolean {
  // Point-in-time recovery needs a physical backup in the same store as the binary log archive.
  if (backup.spec.method === "dump" || !isBesideArchive(backup, cluster)) return false;
  if (target.time !== undefined) return endedMs(backup) <= Date.parse(target.time);
  const gtid = target.gtid ?? target.beforeGtid;
  const held = backup.status?.gtid;
  return gtid === undefined || held === undefined || !hasGtid(parseGtidSet(held), gtid);
}

function isBesideArchive({ spec, status }: MySQLBackup, cluster: MySQLCluster): boolean {
  const { stores = [], archive } = cluster.spec.backup ?? {};
  const first = stores[0]?.name;
  return (status?.store?.["name"] ?? spec.store ?? first) === (archive?.store ?? first);
}
