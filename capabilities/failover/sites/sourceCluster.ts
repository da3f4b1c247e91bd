/** Identifies and validates a replication source in the same Kubernetes cluster. Pure. */
import { readForcedDemotion } from "../../../api/kinds/deposed";
import type { MySQLCluster } from "../../../api/kinds/mysqlcluster";
import { replicatesFromRemoteCluster, replicatesFromExternalServer } from "../../../api/kinds/externalSource";
import type { DefaultedCluster } from "../../core/cluster/cluster";
import { parseNamespacedClusterName, type NamespacedClusterName } from "../../core/lookups/siteClients";
import { resolveClusterReference } from "../../core/lookups/sourceCluster";

/**
 * Returns the cluster that deposed this one, or else the one in the spec. Falls back to the status while a
 * promotion is in progress and the spec no longer names the source. Returns undefined if there is no local
 * source.
 */
export function readLocalPeerCluster({
  metadata,
  spec,
  status,
}: DefaultedCluster): NamespacedClusterName | undefined {
  const { writerName } = readForcedDemotion({ metadata }) ?? {};
  if (writerName !== undefined) return parseNamespacedClusterName(writerName);
  if (replicatesFromExternalServer(spec) || replicatesFromRemoteCluster(spec)) return undefined;
  return (
    resolveClusterReference({ metadata }, spec.replicaOf) ??
    parseNamespacedClusterName(status?.replicaOf?.source)
  );
}

/** Returns a `waitsFor` phrase if the cluster cannot be a replication source. */
export function findReplicationSourceBlocker({ metadata, spec }: MySQLCluster): string | undefined {
  const sourceName = `${metadata.namespace}/${metadata.name}`;
  // Commits that an async source loses in a failover would remain on the replica unnoticed.
  if (spec.topology === "async")
    return `${sourceName} to use topology raft (with async, it can lose transactions that were already replicated)`;
  return spec.group?.multiPrimary === true
    ? `${sourceName} to have a single primary (remove its group.multiPrimary)`
    : undefined;
}
