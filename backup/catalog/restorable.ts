/** Checks that a backup can be restored on a server before anything is downloaded. */
import type { Manifest } from "../../api/wire/backups";
import { seriesBetween } from "../../api/mysql/series";
import { compareSeries, seriesOf } from "../../api/mysql/versions";

const GIB = 2 ** 30;
/** Space for the redo logs, undo logs and temporary tables that mysqld adds. */
const MARGIN_BYTES = 64 * 2 ** 20;

const gib = (bytes: number): string => `${(bytes / GIB).toFixed(2)} GiB`;

/** Returns why the server cannot restore the backup and what to do, or undefined if it can. */
export function unsuitable(
  path: string,
  { version, dataBytes }: Pick<Manifest, "version" | "dataBytes">,
  server: { readonly version: string; readonly freeBytes: number; readonly spareBytes?: number },
): string | undefined {
  if (compareSeries(seriesOf(version), seriesOf(server.version)) > 0)
    return `backup ${path} is from MySQL ${version}, but the target runs ${server.version}, which cannot read data from a newer release series. Restore it into a MySQL ${seriesOf(version)} cluster`;
  const [next] = seriesBetween(seriesOf(version), seriesOf(server.version));
  if (next !== undefined)
    return `backup ${path} is from MySQL ${version}, but the target runs ${server.version}, and an upgrade cannot skip a release series. Restore it into a MySQL ${next} cluster, then upgrade that cluster`;
  const needed = dataBytes + MARGIN_BYTES + (server.spareBytes ?? 0);
  if (server.freeBytes < needed)
    return `backup ${path} needs ${gib(needed)}, but the volume has only ${gib(server.freeBytes)} free. Use a larger volume`;
  return undefined;
}
