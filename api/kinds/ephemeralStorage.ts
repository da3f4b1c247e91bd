/** With `spec.storage.emptyDir`, data is stored in the pods and is lost with them. Pure. */
import type { MySQLClusterSpec } from "./mysqlcluster";

/**
 * Returns true if instances have no persistent volumes. A recreated pod then starts empty but still votes.
 */
export const usesEphemeralStorage = ({ storage }: Pick<MySQLClusterSpec, "storage">): boolean =>
  storage?.emptyDir !== undefined;
