/** Identifies and validates a replication source in the same Kubernetes cluster. Pure. */
import { formatQualifiedName } from "../../../api/kinds/access";
import { wouldDecryptRows } from "../../../api/plan/encryption";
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

/** Returns a `waitsFor` phrase if the cluster cannot be the replication source of `replica`. */
export function findReplicationSourceBlocker(
  source: MySQLCluster,
  replica: MySQLCluster,
): string | undefined {
  const { spec, status } = source;
  const sourceName = formatQualifiedName(source);
  // An unencrypted writer needs its link to hand over to its encrypted replica cluster. That link sends no rows.
  if (wouldDecryptRows(source, replica) && status?.replicaOf?.source !== formatQualifiedName(replica))
    return `this cluster to be replaced by one with spec.encryption (it would store the rows of the encrypted ${sourceName} in plain text)`;
  // Commits that an async source loses in a failover would remain on the replica unnoticed.
  if (spec.topology === "async")
    return `${sourceName} to use topology raft (with async, it can lose transactions that were already replicated)`;
  return spec.group?.multiPrimary === true
    ? `${sourceName} to have a single primary (remove its group.multiPrimary)`
    : undefined;
}
