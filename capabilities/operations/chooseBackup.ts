/**
 * Selects the backup for a rebuild. The primary's binary logs must contain every transaction since that
 * backup.
 */
import { BACKUP_FOLDERS } from "../../api/wire/backups";
import { containsGtid, parseGtidSet, type GtidSet, type GtidText } from "../../api/mysql/gtid";
import { LABEL } from "../../api/kinds/labels";
import { MYSQLBACKUP_KIND, type MySQLBackup } from "../../api/kinds/mysqlbackup";
import { API_VERSION } from "../../api/kinds/names";
import type { KubeObject } from "../../kube/objects";
import type { Context } from "../run/context";

export type Choice = { readonly name: string } | { readonly refused: string };

export interface NeededBackup {
  readonly cluster: string;
  /** Excludes the backups of an earlier cluster with the same name. */
  readonly clusterId: string;
  /** The GTIDs that were purged from the primary's binary logs. Absent if its agent does not report them. */
  readonly purged?: GtidText;
}

/** Returns the newest successful backup that contains all purged transactions. Pure. */
export function chooseBackup(
  backups: readonly MySQLBackup[],
  { cluster, clusterId, purged }: NeededBackup,
): Choice {
  const endedMs = ({ status }: MySQLBackup): number => Date.parse(status?.endTime ?? "") || 0;
  const own = backups
    .filter(({ metadata, status }) => metadata.deletionTimestamp === undefined && isGood(status, clusterId))
    .sort((a, b) => endedMs(b) - endedMs(a));
  const [newest] = own;
  const wayOut = "Take a new backup, or set rebuild.from: clone.";
  if (!newest) return { refused: `${cluster} has no successful physical backup in its namespace. ${wayOut}` };
  const gone = parseGtidSet(purged ?? "");
  // A GTID set that is too long for the status is stored only in the manifest. If that backup is too old, the
  // member detects it and clones instead.
  const reaches = ({ status }: MySQLBackup): boolean => status?.gtid === undefined || has(status.gtid, gone);
  const found = own.find(reaches);
  if (found) return { name: found.metadata.name };
  const what = `The newest backup, ${newest.metadata.name}, is too old: the primary has purged the binary logs that are needed to catch up from it`;
  return { refused: `${what}. ${wayOut}` };
}

/** A status is untrusted input, so a malformed GTID set returns false. */
function has(gtids: string, gone: GtidSet): boolean {
  try {
    return containsGtid(parseGtidSet(gtids), gone);
  } catch {
    return false;
  }
}

/** A logical backup has no position from which a member could resume replication. */
const isGood = (status: MySQLBackup["status"], clusterId: string): boolean =>
  status?.phase === "Succeeded" && status.path?.startsWith(`${clusterId}/${BACKUP_FOLDERS.clone}/`) === true;

export async function readChoice(
  { kube, namespace, name, clusterId }: Context,
  purged: GtidText | undefined,
): Promise<Choice> {
  const backups = await kube.list<MySQLBackup & KubeObject>({
    apiVersion: API_VERSION,
    kind: MYSQLBACKUP_KIND,
    namespace,
    labels: { [LABEL.cluster]: name },
  });
  return chooseBackup(backups, { cluster: name, clusterId, ...(purged !== undefined && { purged }) });
}
