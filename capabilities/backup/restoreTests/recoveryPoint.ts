/** Chooses what a restore test restores. Pure. */
import { resolveArchiveSettings } from "../../../api/kinds/archiveSettings";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { MySQLBackupSchedule } from "../../../api/kinds/mysqlbackupschedule";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { isDatedInFuture } from "../../../api/plan/recoverable";
import {
  describeBackupResource,
  isBackupAvailable,
  isBackupOfCluster,
  isOfFormerHistory,
  sortBackupsNewestFirst,
} from "../../../api/plan/recoverableBackups";
import { getRecordedBackupStore } from "../jobs/restoreSource";

const getEndTimeMs = ({ status }: MySQLBackup): number => Date.parse(status?.endTime ?? "") || 0;

const getDefaultStore = ({ spec }: MySQLCluster): string | undefined => spec.backup?.stores?.[0]?.name;

const buildContentKey = ({
  method = "clone",
  databases = [],
}: Pick<MySQLBackup["spec"], "method" | "databases">): string =>
  JSON.stringify([method, [...databases].sort()]);

/**
 * Returns the newest backup of the cluster's current data that has the schedule's store, method and databases.
 * A manual backup counts too, because a real recovery would use it.
 */
export function chooseBackupToTest(
  { spec: { template = {} } }: MySQLBackupSchedule,
  cluster: MySQLCluster,
  backups: readonly MySQLBackup[],
  now: Date,
): MySQLBackup | undefined {
  // Without an ID, no backup is known to belong to the current data.
  if (!cluster.status?.clusterId) return undefined;
  const store = template.store ?? getDefaultStore(cluster);
  const matching = sortBackupsNewestFirst(
    backups
      .filter((one) => isBackupAvailable(one) && isBackupOfCluster(one, cluster))
      .filter((one) => one.status?.path !== undefined && !isOfFormerHistory(one, cluster))
      .filter((one) => getRecordedBackupStore(one).name === store)
      .filter(({ spec }) => buildContentKey(spec) === buildContentKey(template)),
  );
  // A backup that a wrong clock has dated ahead must not hide the ones taken after it.
  return matching.find((one) => !isDatedInFuture(describeBackupResource(one), now)) ?? matching[0];
}

/** Returns whether the archive should continue from the backup. If it should and does not, the test fails. */
export function shouldReplayArchive(backup: MySQLBackup, cluster: MySQLCluster, now: Date): boolean {
  const archive = resolveArchiveSettings(cluster.spec);
  if (!archive || backup.spec.method === "dump") return false;
  if (getRecordedBackupStore(backup).name !== (archive.store ?? getDefaultStore(cluster))) return false;
  const windowStartMs = Date.parse(cluster.status?.backup?.restorableFrom ?? "") || 0;
  // The binary logs after an older backup have expired.
  return getEndTimeMs(backup) >= Math.min(windowStartMs, now.getTime() - archive.keepMs);
}
