/** Warns that a manual rebuild, unlike an automatic replacement, does not wait for a verified donor. Pure. */
import type { MySQLCluster } from "../kinds/mysqlcluster";

/** Applies while any member is corrupt, because the members may share the damage through earlier clones. */
export function describeUncheckedDonor(
  { status }: Pick<MySQLCluster, "status">,
  instances: readonly string[],
): string | undefined {
  if (!status?.conditions?.some(({ type, reason }) => type === "StorageHealthy" && reason === "Corrupt"))
    return undefined;
  return `This rebuild does not verify its donor, and ${instances.join(", ")} may hold the last intact copy of a table. A physical backup of each other member verifies it (docs/storage.md).`;
}
