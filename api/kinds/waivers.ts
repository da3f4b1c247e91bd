/** With the annotation `porpoise.dev/allow: x, y`, a user waives the named admission checks. */
import { ANNOTATION } from "./labels";
import type { MySQLCluster } from "./mysqlcluster";

export function hasWaiver({ metadata }: Pick<MySQLCluster, "metadata">, waiver: string): boolean {
  const names = metadata.annotations?.[ANNOTATION.allow] ?? "";
  return names.split(",").some((name) => name.trim() === waiver);
}
