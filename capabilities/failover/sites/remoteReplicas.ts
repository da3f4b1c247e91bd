/** Builds `status.remoteReplicaClusters`, which remembers a replica cluster while it is disconnected. Pure. */
import { replicatesFromArchive } from "../../../api/kinds/externalSource";
import { compareSeries } from "../../../api/mysql/versions";
import { getRunningSeries, type RemoteReplicaCluster } from "../../../api/plan/upgradeOrder";
import { MAX_REMOTE_REPLICA_CLUSTERS } from "../../../api/wire/replicaClusters";
import { formatRfc3339 } from "../../../lib/kube/time";
import { isReplicaClusterForgotten } from "../../core/cluster/binlogPurge";
import { isReplicaPhase } from "../../core/lookups/siteClients";
import type { ClusterStatus, ClusterStatusContext } from "../../core/reconciler/statusFacts";
import { updatePurgePosition } from "../../core/status/purgePosition";

export function buildRemoteReplicaClustersStatus(facts: ClusterStatusContext): Partial<ClusterStatus> {
  const { cluster, members } = facts;
  const known = cluster.status?.remoteReplicaClusters ?? [];
  const current = members.leader ? applySiteRole(facts, mergeAnnouncements(facts, known)) : known;
  const sorted = current
    .slice(0, MAX_REMOTE_REPLICA_CLUSTERS)
    .sort((a, b) => a.clusterId.localeCompare(b.clusterId));
  return sorted.length === 0 ? {} : { remoteReplicaClusters: sorted };
}

/**
 * A disconnected cluster is forgotten once this one has been upgraded without it, or its binary logs have expired.
 * The cluster in `spec.replicaOf` would be added again, so its entry stays and keeps the time of its absence.
 */
function mergeAnnouncements(
  facts: ClusterStatusContext,
  known: readonly RemoteReplicaCluster[],
): RemoteReplicaCluster[] {
  const { cluster, members, now } = facts;
  const announcements = members.leader?.replicaClusters ?? [];
  const announcedIds = announcements.flatMap(({ clusterIds }) => clusterIds);
  const connected = new Map<string, RemoteReplicaCluster>();
  for (const { name, clusterIds, series, applied: gtids } of announcements) {
    const clusterId = clusterIds.find((id) => id === cluster.spec.replicaOf?.clusterId) ?? clusterIds.at(-1);
    if (clusterId === undefined) continue;
    // A link announces its cluster in two sessions, and only one of them has the position.
    const before = (connected.get(clusterId) ?? known.find((one) => one.clusterId === clusterId))?.applied;
    const applied = gtids === undefined ? before : updatePurgePosition(before, gtids, facts);
    connected.set(clusterId, { clusterId, name, series, ...(applied && { applied }) });
  }
  const isRemembered = ({ clusterId, series, absentSince }: RemoteReplicaCluster): boolean => {
    const isInSpec = clusterId === cluster.spec.replicaOf?.clusterId;
    if (series === undefined) return isInSpec;
    if (compareSeries(series, getRunningSeries(cluster)) < 0) return false;
    return isInSpec || !isReplicaClusterForgotten(cluster, absentSince, now);
  };
  const disconnected = known
    .filter((one) => !announcedIds.includes(one.clusterId) && isRemembered(one))
    .map((one) => ({ absentSince: formatRfc3339(now), ...one }));
  return [...connected.values(), ...disconnected];
}

/** The cluster in `spec.replicaOf` is this one's replica cluster while this one is the writer, and otherwise its source. */
function applySiteRole(
  { cluster: { spec }, members }: ClusterStatusContext,
  replicas: readonly RemoteReplicaCluster[],
): readonly RemoteReplicaCluster[] {
  const { clusterId } = spec.replicaOf ?? {};
  const { phase } = members.leader?.site ?? {};
  if (clusterId === undefined || replicatesFromArchive(spec)) return replicas;
  if (isReplicaPhase(phase)) return replicas.filter((one) => one.clusterId !== clusterId);
  const isKnown = replicas.some((one) => one.clusterId === clusterId);
  return isKnown || phase === undefined ? replicas : [{ clusterId }, ...replicas];
}
