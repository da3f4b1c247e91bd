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
    return `${path} is of MySQL ${version}, and this is ${server.version}: MySQL reads no data of a newer series`;
  const [next] = seriesBetween(seriesOf(version), seriesOf(server.version));
  if (next !== undefined)
    return `${path} is of MySQL ${version}, and this is ${server.version}: MySQL skips no series. Restore it into a cluster of ${next}, and upgrade that`;
  const needed = dataBytes + MARGIN_BYTES + (server.spareBytes ?? 0);
  if (server.freeBytes < needed)
    return `${path} needs ${gib(needed)}, and the volume has ${gib(server.freeBytes)} free. Use a larger volume`;
  return undefined;
}
