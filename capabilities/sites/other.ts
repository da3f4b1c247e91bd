/** Which cluster here this one follows, or is about to follow. Pure. */
import { depositionOf } from "../../api/kinds/deposed";
import type { MySQLCluster } from "../../api/kinds/mysqlcluster";
import { isFar, movesIn } from "../../api/kinds/outside";
import type { Cluster } from "../cluster/cluster";
import { placeIn, type Place } from "../run/otherCluster";
import { placeNamed } from "../run/otherSite";

/**
 * The one that has deposed it; by its spec; by its status where the spec says it no longer, and the writes
 * have not come over yet. undefined = there is none here.
 */
export function otherOf({ metadata, spec, status }: Cluster): Place | undefined {
  const { by } = depositionOf({ metadata }) ?? {};
  if (by !== undefined) return placeIn(by);
  if (movesIn(spec) || isFar(spec)) return undefined;
  return placeNamed({ metadata }, spec.replicaOf) ?? placeIn(status?.replicaOf?.source);
}

/** Why nobody can follow it, as the end of a sentence "waits for". */
export function whyUnfit({ metadata, spec }: MySQLCluster): string | undefined {
  const where = `${metadata.namespace}/${metadata.name}`;
  // Commits that it loses would stay here, and nobody would notice.
  if (spec.topology === "async")
    return `${where} to have topology raft: with async it may lose what this one has`;
  return spec.group?.multiPrimary === true
    ? `${where} to have one primary: remove its group.multiPrimary`
    : undefined;
}
