/** Identifies and validates a replication source in the same Kubernetes cluster. Pure. */
import { depositionOf } from "../../api/kinds/deposed";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { isFar, movesIn } from "../../api/kinds/outside";
import type { Cluster } from "../cluster/cluster";
import { placeIn, type Place } from "../run/otherCluster";
import { placeNamed } from "../run/otherSite";

/**
 * Returns the cluster that deposed this one, or else the one in the spec. Falls back to the status while a
 * promotion is in progress and the spec no longer names the source. Returns undefined if there is no local
 * source.
 */
export function otherOf({ metadata, spec, status }: Cluster): Place | undefined {
  const { by } = depositionOf({ metadata }) ?? {};
  if (by !== undefined) return placeIn(by);
  if (movesIn(spec) || isFar(spec)) return undefined;
  return placeNamed({ metadata }, spec.replicaOf) ?? placeIn(status?.replicaOf?.source);
}

/** Returns a `waitsFor` phrase if the cluster cannot be a replication source. */
export function whyUnfit({ metadata, spec }: MySQLCluster): string | undefined {
  const where = `${metadata.namespace}/${metadata.name}`;
  // Commits that an async source loses in a failover would remain on the replica unnoticed.
  if (spec.topology === "async")
    return `${where} to use topology raft (with async, it can lose transactions that were already replicated)`;
  return spec.group?.multiPrimary === true
    ? `${where} to have a single primary (remove its group.multiPrimary)`
    : undefined;
}
