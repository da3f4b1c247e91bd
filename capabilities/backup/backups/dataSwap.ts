/**
 * An in-place restore or a recovery from quorum loss swaps a cluster's data. The cluster then has a new ID,
 * under which its backups are stored. A copy that spans the swap belongs to neither ID. Pure.
 */
import { getPathFolder } from "../../../api/kinds/backupFolder";
import type { MySQLBackup } from "../../../api/kinds/mysqlbackup";
import type { ObservedInstance } from "../../core/cluster/instance";
import { reportsPrimaryRole } from "../../core/cluster/members/leadership";
import type { ObservedClusterState } from "../../core/reconciler/observed";

export interface CurrentClusterIdentity {
  /** The ID recorded on the cluster. */
  readonly clusterId: string;
  /** The folder of the stores that the cluster writes to. */
  readonly folder: string;
  readonly inPlaceRestore?: ObservedClusterState["inPlaceRestore"];
}

/** Returns what a backup must wait for so that the data it copies matches the recorded cluster ID. */
export function findClusterIdWait(
  clusterId: string,
  instances: readonly ObservedInstance[],
): string | undefined {
  const other = instances.find(
    ({ member }) =>
      member !== undefined && reportsPrimaryRole(member) && (member.clusterId ?? clusterId) !== clusterId,
  );
  return other && `the new cluster ID of primary ${other.name} to be recorded`;
}

/** Returns the failure message if a data swap interrupted the copy. */
export function describeDataSwapInterruption(
  { status = {} }: MySQLBackup,
  present: CurrentClusterIdentity | undefined,
): string | undefined {
  const { path = "", progress } = status;
  const isCopied = ["checking", "storing"].includes(progress?.step ?? "");
  if (!present || isCopied) return undefined;
  const { folder, inPlaceRestore } = present;
  if (!inPlaceRestore?.isSwapping && getPathFolder(path) === folder) return undefined;
  return inPlaceRestore
    ? `MySQLRestore ${inPlaceRestore.name} replaced the cluster's data during the backup.`
    : "The cluster's data was replaced during the backup.";
}
