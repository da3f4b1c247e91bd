/**
 * Selects the backup for a rebuild. The primary's binary logs must contain every transaction since that
 * backup.
 */
import { BACKUP_FOLDERS } from "../../api/wire/backups";
import { containsGtidSet, parseGtidSet, type GtidSet, type GtidText } from "../../api/mysql/gtid";
import { listIntermediateSeries } from "../../api/mysql/series";
import { compareSeries, getMysqlSeriesName } from "../../api/mysql/versions";
import { LABEL } from "../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../api/kinds/mysqlbackup";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { API_VERSION } from "../../api/kinds/names";
import { listCurrentBackups } from "../../api/plan/recoverableBackups";
import type { KubeObject } from "../../lib/kube/objects";
import type { ReconcileContext } from "../core/reconciler/context";

export type RebuildBackupChoice = { readonly name: string } | { readonly refusal: string };

export interface RebuildBackupCriteria {
  readonly cluster: Pick<MySQLCluster, "metadata" | "spec" | "status">;
  readonly now?: Date;
  /** The GTIDs that were purged from the primary's binary logs. Absent if its agent does not report them. */
  readonly primaryPurgedGtids?: GtidText;
  /** The series that the rebuilt instance will run. */
  readonly series?: string;
}

/** Returns the newest backup of the current history that contains all purged transactions. Pure. */
export function chooseRebuildBackup(
  backups: readonly MySQLBackup[],
  { cluster, now, primaryPurgedGtids, series }: RebuildBackupCriteria,
): RebuildBackupChoice {
  const { name } = cluster.metadata;
  const physical = listCurrentBackups(backups, cluster, now).filter(isPhysicalBackup);
  const candidates = physical.filter(({ status }) => canOpen(series, status?.version));
  const [newest] = candidates;
  const remedy = "Take a new backup, or set rebuild.from: clone.";
  if (!newest && physical.length > 0)
    return {
      refusal: `The backups of ${name} are from versions whose data MySQL ${series} cannot open. ${remedy}`,
    };
  if (!newest) return { refusal: `${name} has no successful physical backup in its namespace. ${remedy}` };
  const purgedGtids = parseGtidSet(primaryPurgedGtids ?? "");
  // A GTID set that is too long for the status is stored only in the manifest. If that backup is too old, the
  // member detects it and clones instead.
  const coversPurged = ({ status }: MySQLBackup): boolean =>
    status?.gtid === undefined || containsPurged(status.gtid, purgedGtids);
  const found = candidates.find(coversPurged);
  if (found) return { name: found.metadata.name };
  const problem = `The newest backup, ${newest.metadata.name}, is too old: the primary has purged the binary logs that are needed to catch up from it`;
  return { refusal: `${problem}. ${remedy}` };
}

/** A server opens the data of its own series and of the previous one. */
function canOpen(series: string | undefined, backupVersion: string | undefined): boolean {
  if (series === undefined || backupVersion === undefined) return true;
  return (
    compareSeries(backupVersion, series) <= 0 &&
    listIntermediateSeries(getMysqlSeriesName(backupVersion), series).length === 0
  );
}

/** A status is untrusted input, so a malformed GTID set returns false. */
function containsPurged(gtids: string, purgedGtids: GtidSet): boolean {
  try {
    return containsGtidSet(parseGtidSet(gtids), purgedGtids);
  } catch {
    return false;
  }
}

/** A logical backup has no position from which a member could resume replication. */
const isPhysicalBackup = ({ status }: MySQLBackup): boolean =>
  status?.path?.split("/")[1] === BACKUP_FOLDERS.clone;

export async function findRebuildBackup(
  { kube, namespace, name, clusterId, cluster, now }: ReconcileContext,
  primaryPurgedGtids: GtidText | undefined,
): Promise<RebuildBackupChoice> {
  const backups = await kube.list<MySQLBackup & KubeObject>({
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    namespace,
    labels: { [LABEL.cluster]: name },
  });
  return chooseRebuildBackup(backups, {
    // The status still has the former ID during the first reconcile after a recovery.
    cluster: { ...cluster, status: { ...cluster.status, clusterId } },
    now,
    primaryPurgedGtids,
    series: getMysqlSeriesName(cluster.spec.version),
  });
}
