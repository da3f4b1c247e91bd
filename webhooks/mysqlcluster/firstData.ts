/** Reads the backup that a new cluster is restored from, and possible alternatives. */
import type { KnownBackup } from "../../api/plan/firstData";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import type { Reader } from "../common/reader";

const KIND = "MySQLBackup";

/** Returns nothing for an existing cluster, or for one that is not restored from a backup. */
export async function readFirstData(
  { metadata: { name, namespace }, spec }: MySQLCluster,
  previous: MySQLCluster | undefined,
  reader: Reader,
): Promise<readonly KnownBackup[]> {
  const restore = spec.bootstrap?.restore;
  if (restore === undefined || previous !== undefined) return [];
  const { backup } = restore;
  const [named, own = []] = await Promise.all([
    backup === undefined ? undefined : reader.get<KnownBackup>(KIND, namespace, backup),
    reader.list<KnownBackup>(KIND, namespace, name),
  ]);
  if (!named) return own;
  const source = named.spec.cluster;
  const others = source === name ? [] : ((await reader.list<KnownBackup>(KIND, namespace, source)) ?? []);
  return [named, ...own, ...others];
}
