/** `spec.replicaOf.delay`. Pure. */
import { parseDurationMs } from "./duration";
import type { MySQLClusterSpec } from "./mysqlcluster";

/** 0 = it executes what comes at once. */
export const siteDelayMs = ({ replicaOf }: Pick<MySQLClusterSpec, "replicaOf">): number =>
  parseDurationMs(replicaOf?.delay ?? "0s");
