/** `spec.replicaOf.delay`. Pure. */
import { parseDurationMs } from "./duration";
import type { MySQLClusterSpec } from "./mysqlcluster";

/** Returns 0 if the replica cluster applies transactions immediately. */
export const getReplicaClusterDelayMs = ({ replicaOf }: Pick<MySQLClusterSpec, "replicaOf">): number =>
  parseDurationMs(replicaOf?.delay ?? "0s");
