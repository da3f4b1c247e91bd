/** Checks that a backup can be restored on a server before anything is downloaded. */
import type { BackupManifest } from "../../../api/wire/backups";
import { listIntermediateSeries } from "../../../api/mysql/series";
import { compareSeries, getMysqlSeriesName } from "../../../api/mysql/versions";

const GIB = 2 ** 30;
/** Space for the redo logs, undo logs and temporary tables that mysqld adds. */
const MARGIN_BYTES = 64 * 2 ** 20;

const formatGib = (bytes: number): string => `${(bytes / GIB).toFixed(2)} GiB`;

/** Returns why the server cannot restore the backup and what to do, or undefined if it can. */
export function findRestoreIncompatibility(
  path: string,
  { version, dataBytes }: Pick<BackupManifest, "version" | "dataBytes">,
  server: { readonly version: string; readonly freeBytes: number; readonly reservedBytes?: number },
): string | undefined {
  if (compareSeries(getMysqlSeriesName(version), getMysqlSeriesName(server.version)) > 0)
    return `backup ${path} is from MySQL ${version}, but the target runs ${server.version}, which cannot read data from a newer release series. Restore it into a MySQL ${getMysqlSeriesName(version)} cluster`;
  const [next] = listIntermediateSeries(getMysqlSeriesName(version), getMysqlSeriesName(server.version));
  if (next !== undefined)
    return `backup ${path} is from MySQL ${version}, but the target runs ${server.version}, and an upgrade cannot skip a release series. Restore it into a MySQL ${next} cluster, then upgrade that cluster`;
  const needed = dataBytes + MARGIN_BYTES + (server.reservedBytes ?? 0);
  if (server.freeBytes < needed)
    return `backup ${path} needs ${formatGib(needed)}, but the volume has only ${formatGib(server.freeBytes)} free. Use a larger volume`;
  return undefined;
}
