/** Reads from a cluster's status whether the controller accepted its spec. Pure. */
import type { MySQLCluster } from "./mysqlcluster";

/**
 * Returns the controller's reason for rejecting a spec that was stored while the webhooks were unavailable.
 */
export function getSpecRejection({ status }: Pick<MySQLCluster, "status">): string | undefined {
  const stalled = status?.conditions?.find(({ type }) => type === "Stalled");
  return stalled?.status === "True" && stalled.reason === "Refused" ? stalled.message : undefined;
}

/**
 * Returns true if the controller has accepted this generation of the spec. A rule added by a later release
 * does not reject a spec that was already accepted.
 */
export function isSpecAccepted(cluster: Pick<MySQLCluster, "metadata" | "status">): boolean {
  const { metadata, status } = cluster;
  const isSeen =
    status?.observedGeneration !== undefined && status.observedGeneration === metadata.generation;
  return isSeen && getSpecRejection(cluster) === undefined;
}
